/** Answers the requests of all SDK clients from a script, for exact requests, rare responses and long waits. */
import { __Client } from '@aws-sdk/client-dynamodb';
import { marshall } from '@aws-sdk/util-dynamodb';
import { afterEach, beforeEach, jest } from '@jest/globals';
import { clearAccountCaches } from '../../tasks/aws/clients.ts';
import type { CustomResourceEvent } from '../../tasks/deploy/respond.ts';
import { stubVariable, unstubVariables } from '../environment.ts';
import { fakeOnly, pass, skipPauses, skipTimers } from '../fakes/time.ts';

/** By operation: an output, an error, a function that returns one, or a list of them whose last entry repeats. */
export type Script = Readonly<Record<string, object>>;
export type Request = readonly [operation: string, region: string, input: object];

export const [home, second] = ['eu-west-1', 'eu-north-1'];
export const startedAt = '2026-12-17T10:00:00.000Z';
export const requests: Request[] = [];
/** In milliseconds. Each pause ends immediately and advances the clock. */
export const pauses: number[] = [];
let script: Record<string, object>;

/** Adds to the script. Other operations return an empty output. */
export function answer(more: Script): void {
  for (const [operation, given] of Object.entries(more)) script[operation] = Array.isArray(given) ? [...given] : given;
}

export const awsError = (name: string) => Object.assign(new Error('refused by AWS'), { name });
export const changes = () => requests.filter(([operation]) => !/^(Describe|Get|List)/.test(operation));
export const inputsOf = (operation: string) => requests.filter(([one]) => one === operation).map((one) => one[2]);

/** Returns the script of a cluster record with these items. */
export const recordWith = (items: Readonly<Record<string, object>>): Script => ({
  GetItem: ({ Key }: { Key: { item: { S: string } } }) => ({ Item: items[Key.item.S] && marshall(items[Key.item.S]) }),
});

export const groupWith = (DesiredCapacity: number, ...Instances: object[]) => ({
  AutoScalingGroups: [{ MinSize: 0, MaxSize: 1, DesiredCapacity, Instances }],
});

export const eventOf = (
  RequestType: CustomResourceEvent['RequestType'],
  ResourceProperties: CustomResourceEvent['ResourceProperties'],
  more: Partial<CustomResourceEvent> = {},
): CustomResourceEvent => ({
  RequestType,
  ResourceProperties,
  RequestId: 'request',
  ResponseURL: 'https://example.com/response',
  StackId: `arn:aws:cloudformation:${home}:1:stack/etcd`,
  ResourceType: '',
  LogicalResourceId: 'Resource',
  ...more,
});

async function send(this: { config: { region(): Promise<string> } }, command: { input: object }): Promise<object> {
  const operation = command.constructor.name.replace(/Command$/, '');
  const region = await this.config.region();
  // A paginator changes its input for the next page.
  requests.push([operation, region, { ...command.input }]);
  const given = script[operation] ?? {};
  const next = Array.isArray(given) ? (given.length > 1 ? given.shift() : given[0]) : given;
  const output = typeof next === 'function' ? next(command.input, region) : next;
  if (output instanceof Error) throw output;
  return output ?? {};
}

function pause(ms: number): void {
  pauses.push(ms);
  pass(ms);
}

export function useScriptedAws(): void {
  beforeEach(() => {
    fakeOnly(['Date'], Date.parse(startedAt));
    skipPauses(pause);
    skipTimers('all', pause);
    [script, requests.length, pauses.length] = [{}, 0, 0];
    const names = { CLUSTER: 'etcd', TABLE: 'records', GROUP: 'members', BUCKET: 'bucket', DOCUMENT: 'agent' };
    const account = { AWS_REGION: home, REGIONS: home, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
    for (const [name, value] of Object.entries({ ...names, ...account })) stubVariable(name, value);
    clearAccountCaches();
    jest.spyOn(__Client.prototype, 'send').mockImplementation(send);
  });
  afterEach(() => {
    jest.restoreAllMocks();
    jest.useRealTimers();
    unstubVariables();
  });
}

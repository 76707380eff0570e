/** An operator at the EC2 console: reads the status, and runs the commands of the AWS CLI that it advises. */

import { AutoScaling } from '@aws-sdk/client-auto-scaling';
import { EC2 } from '@aws-sdk/client-ec2';
import type { StatusFacts } from '../../../infra/cli/status/facts.ts';
import { problemsOf } from '../../../infra/cli/status/problems/findProblems.ts';
import { readStatus } from '../../../infra/cli/status/read/readStatus.ts';
import { warningsOf } from '../../../infra/cli/status/warnings/findWarnings.ts';
import { clearAccountCaches } from '../../../tasks/aws/clients.ts';
import { sdkOptions, type TestCluster } from './cluster.ts';
import { operatorOf } from './operators.ts';

/** Reads the status in this process, as a simulation needs it. */
export async function readStatusHere({ localAws, outputs }: TestCluster): Promise<StatusFacts> {
  const { accessKeyId, secretAccessKey } = operatorOf(localAws, outputs.ClusterName ?? '');
  // The SDK's clients keep their endpoint and their credentials.
  if (process.env.AWS_ACCESS_KEY_ID !== accessKeyId || process.env.AWS_ENDPOINT_URL !== localAws.endpoint)
    clearAccountCaches();
  Object.assign(process.env, {
    AWS_ENDPOINT_URL: localAws.endpoint,
    AWS_REGION: localAws.context.region,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
  });
  const facts = await readStatus(outputs);
  // A simulation tries their ways out.
  (process as NodeJS.EventEmitter).emit('findings', [problemsOf(facts), warningsOf(facts)]);
  return facts;
}

/** Returns the commands of the AWS CLI in a text, without `aws`. */
export function listAwsCommands(text: string): readonly string[] {
  return [...text.matchAll(/(?:run the command |^ +)aws (.+?)(?=\. |$)/gm)].map(([, command = '']) => command);
}

const toCamelCase = (words: string): string => words.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());

/** Runs a command of the AWS CLI through the SDK, which also works in a simulation. */
export async function runAws({ localAws }: TestCluster, command: string): Promise<void> {
  const [[service, operation = ''] = [], ...options] = command.split(' --').map((part) => part.split(' '));
  const fields = options.map(([name = '', ...values]) => {
    const field = toCamelCase(`-${name.replace(/^no-/, '')}`);
    return [field, name === 'instance-ids' ? values : (values[0] ?? !name.startsWith('no-'))];
  });
  const { Region, ...input } = Object.fromEntries(fields);
  const client = new (service === 'ec2' ? EC2 : AutoScaling)(sdkOptions(localAws, Region));
  await Reflect.get(client, toCamelCase(operation))
    .call(client, input)
    .finally(() => client.destroy());
}

/** Collects every way out that tasks and `status` give during a simulation, and tries each in its three forms. */
import assert from 'node:assert/strict';
import { formatWays, ownProgram, type WayOut } from '#model/reports/wayOut.ts';
import { parseCommandLine } from '../../../infra/cli/commands.ts';
import { commandOf, listCommandWords } from '../../../infra/cli/operations/advice.ts';
import { decideWayAction } from '../../../infra/local/page/wayAction.ts';
import { machineInputs } from '../../../tasks/inputs.ts';
import type { TaskEvent } from '../../../tasks/sharedTasks.ts';
import { listAdvisedStarts } from '../../cluster/support/advisedStarts.ts';
import type { Program } from './node/machine.ts';

export interface GivenWay {
  readonly way: WayOut;
  /** The execution whose task has given it. Absent: `status` has. */
  readonly origin?: { readonly machine: string; readonly input: Readonly<Record<string, unknown>> };
}

/** By their JSON, in the order in which they were first given. */
export type GivenWays = Map<string, GivenWay>;

export function collectWays(given: GivenWays): Program {
  const inputs = new Map<string, NonNullable<GivenWay['origin']>['input']>();
  const add = (one: GivenWay) => given.set(JSON.stringify(one), one);
  return ({ events, object }) => {
    object.on('findings', (findings) => {
      for (const way of findWays(findings)) add({ way });
    });
    events.on('answered', ({ execution, input }: Partial<TaskEvent>, result: unknown) => {
      if (execution === undefined) return;
      // The first task of an execution checks its input.
      const request = inputs.getOrInsert(execution, (input as { request?: never } | null)?.request ?? {});
      const machine = execution.split(':').at(-2)?.split('-').at(-1) ?? '';
      for (const way of findWays(result))
        add(way.kind === 'amend' ? { way, origin: { machine, input: request } } : { way });
    });
    return false;
  };
}

function findWays(value: unknown): readonly WayOut[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, part]) =>
    key === 'ways' && Array.isArray(part) ? part : findWays(part),
  );
}

/** Returns what is wrong with the ways. */
export async function tryWays(given: GivenWays): Promise<readonly string[]> {
  const flaws = [];
  for (const [json, one] of given)
    flaws.push(
      ...(await tryWay(one).then(
        () => [],
        (error) => [`the way out ${json} is wrong: ${error}`],
      )),
    );
  return flaws;
}

/** What an operator would write for each placeholder. */
const values: Readonly<Record<string, string>> = {
  TIME: '10m ago',
  'X.Y.Z': '3.5.36',
  FILE: 's3://bucket/etcd.db',
  PREFIX: '/shop/',
  NAME: 'shop',
};
const fill = (word: string): string => values[word] ?? word;

async function tryWay({ way, origin }: GivenWay): Promise<void> {
  const ofPage = origin && { stateMachineArn: `etcd-${origin.machine}`, input: JSON.stringify(origin.input) };
  const action = decideWayAction(way, { locationOptions: '' }, ofPage);
  assert(action !== null, 'the page offers nothing');
  const [program, ...words] = listCommandWords(
    way,
    origin && { name: commandOf(origin.machine, origin.input), input: origin.input },
  );
  const invocation = program === ownProgram ? await parseCommandLine(words.map(fill)) : null;
  const sentence = formatWays([way]);
  if ('command' in action)
    return assert(sentence.includes(`${program} ${words[0]}`) && action.command.includes(words[0] ?? ''));
  const asked = Object.entries(action.asks).map(([field, placeholder]) => [field, fill(placeholder)]);
  assert.equal(
    machineInputs[action.machine].refusal({ ...action.input, ...Object.fromEntries(asked) }, Date.now()),
    null,
  );
  assert.equal(invocation?.machine, action.machine);
  if (way.machine !== null && way.asks === undefined)
    assert.deepEqual(listAdvisedStarts(sentence)[0], { machine: action.machine, input: action.input });
}

/** Deployments and rollbacks that would undo an operation if they simply applied their template. */
import { test } from '@jest/globals';
import {
  type Deployment,
  homeStack,
  type Members,
  migrateTo,
  type Operation,
  rotation,
  secondStack,
  toSetting,
  upgrade,
} from './plan.ts';
import { runPlan } from './runPlan.ts';

const complete = (members: Members): Deployment => ({ change: toSetting(members), pauseSeconds: 5 });
const fail = (members: Members, failsIn = homeStack): Deployment => ({ ...complete(members), failsIn });

test.each<[string, Omit<Operation, 'afterSeconds'>, readonly Deployment[]]>([
  [
    'the rollback of its numbers keeps a migration',
    { ...migrateTo(4, 1), state: 'ended' },
    [fail([4, 1]), fail([5, 0]), fail([4, 1], secondStack)],
  ],
  [
    'a running migration allows only its own numbers',
    { ...migrateTo(2, 1), state: 'running' },
    [complete([5, 0]), fail([2, 1]), complete([2, 1])],
  ],
  ['a halted upgrade keeps its members', { ...upgrade, state: 'halted' }, [complete([1]), fail([5])]],
  [
    'a rollback keeps the members of a rotation that has just begun',
    { ...rotation, state: 'beforeRollback' },
    [fail([5])],
  ],
])(
  '%s',
  (_, operation, deployments) => runPlan({ seed: 1, operation: { ...operation, afterSeconds: 5 }, deployments }),
  900_000,
);

test.each([1, 2, 3])(
  'the client keeps a member if a rollback terminates two while the third restarts (seed %i)',
  (seed) => {
    const restart = { change: { metricsCidrs: ['10.98.0.0/16'] }, pauseSeconds: 10 };
    return runPlan({ seed, deployments: [restart, { ...fail([5]), pauseSeconds: 10 }] });
  },
  900_000,
);

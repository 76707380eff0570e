/** `etcd-appliance unlock` and its question, against the record in the local AWS. */
import { PassThrough } from 'node:stream';
import { beforeAll, beforeEach, expect, jest, test } from '@jest/globals';
import { unlock as runUnlock } from '../../../infra/cli/unlock/unlock.ts';
import { renewLease } from '../../../tasks/lock/lease.ts';
import { takeLock } from '../../../tasks/steps/underLock.ts';
import {
  deny,
  describedExecution,
  fault,
  item,
  items,
  localAws,
  lock,
  record,
  useLocalCluster,
} from '../../tasks/localCluster.ts';

useLocalCluster();
let running: string[];
let said: string;
const nested = lock.holder.replace('RecoverCluster', 'UpgradeHop');

beforeAll(() => {
  const output = JSON.stringify({ ExecutionArn: nested });
  const taskSubmittedEventDetails = { resourceType: 'states', resource: 'startExecution.sync:2', output };
  Object.assign(localAws.services.states.operations, {
    DescribeExecution: ({ executionArn = '' }) =>
      describedExecution(executionArn, running.includes(executionArn) ? 'RUNNING' : 'ABORTED'),
    GetExecutionHistory: () => ({
      events: [{ id: 1, timestamp: new Date(), type: 'TaskSubmitted', taskSubmittedEventDetails }],
    }),
  });
});
beforeEach(async () => {
  [running, said] = [[], ''];
  await record({ lock });
  jest.spyOn(process.stderr, 'write').mockImplementation((text) => {
    said += text;
    return true;
  });
});

const unlock = (options: object = {}) =>
  runUnlock({ of: { data: 'night' }, reason: null, yes: true, dryRun: false, ...options }, {});

function after(change: () => unknown) {
  change();
  return unlock();
}

/**
 * Runs it without `--yes`.
 * @param answer null: Ctrl-D
 * @param meanwhile happens while the question waits
 */
async function asked(answer: string | null, meanwhile: () => unknown = () => {}, isTTY = true) {
  const stdin = Object.assign(new PassThrough(), { isTTY });
  jest.spyOn(process, 'stdin', 'get').mockReturnValue(stdin as PassThrough & typeof process.stdin);
  stdin.once('resume', async () => {
    await meanwhile();
    stdin.end(answer === null ? '' : `${answer}\n`);
  });
  return unlock({ yes: false });
}

test('the lock is released with its token, and the audit trail says who and why', async () => {
  expect(await unlock({ reason: 'ticket 7' })).toMatchObject({ released: true, lock });
  expect(await item('lock')).toEqual({ cluster: 'etcd', item: 'lock', token: 5 });
  expect(await items('audit#')).toMatchObject([{ who: expect.stringMatching(/^arn:/), why: 'ticket 7', before: lock }]);
  expect(said).toMatch(/etcd-appliance status --data night[\s\S]*recovery can no longer be resumed/);
  expect(await unlock()).toMatchObject({ released: false, lock: null });
});

test('the former holder is fenced, and the next one gets a greater token', async () => {
  await unlock();
  const held = { execution: lock.holder, token: 5, leaseSeconds: 60 };
  await expect(renewLease(held)).rejects.toMatchObject(fault('LockHeld', 'stale'));
  const next = { execution: nested, purpose: 'RollingUpgrade', leaseSeconds: 60, allowsJoining: false };
  expect(await takeLock(next)).toEqual({ token: 6 });
});

test('a lock that an operator wrote by hand is released', async () => {
  await record({ lock: { token: 5, holder: 'maintenance' } });
  expect(await asked('Yes ')).toMatchObject({ released: true });
});

test.each<[string, () => Promise<unknown>, RegExp]>([
  ['its holder runs', () => after(() => running.push(lock.holder)), /is running/],
  ['a nested execution runs', () => after(() => running.push(nested)), /UpgradeHop.* is running/],
  ['Step Functions does not answer', () => after(() => deny('states')), /denied/],
  ['the answer is no', () => asked('n'), /Cancelled/],
  ['the question is closed', () => asked(null), /Cancelled/],
  ['there is no terminal', () => asked('y', undefined, false), /add --yes/],
  ['its holder is redriven during the question', () => asked('y', () => running.push(lock.holder)), /is running/],
  ['it is taken over during the question', () => asked('y', () => record({ lock: { ...lock, token: 6 } })), /changed/],
])('the lock stays held if %s', async (_, run, why) => {
  await expect(run()).rejects.toThrow(why);
  expect(await item('lock')).toMatchObject({ holder: lock.holder });
  expect(await items('audit#')).toEqual([]);
});

test('a dry run changes nothing', async () => {
  expect(await unlock({ dryRun: true })).toMatchObject({ released: false, lock });
  expect(await item('lock')).toMatchObject(lock);
});

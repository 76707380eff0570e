/** Only the holder of the lock changes anything. */
import { expect, test } from '@jest/globals';
import { operations, type TaskName } from '../../../tasks/operations.ts';
import { commands } from '../../fakes/agents.ts';
import { before, changes, executionThat, fails, given, held, logged, refuse, run, stored } from './runTask.ts';

const { rotation, regions, upgrade, tls } = operations;
const withoutLease = [
  'takeLock',
  'takeLockAgain',
  'releaseLock',
  'recordTiming',
  'checkMaintenance',
  'freeOwnLock',
  'chooseMaintenance',
  'findLoss',
];
const underLock = Object.entries({ ...rotation, ...regions, ...upgrade, ...tls })
  .filter(([task, permissions]) => permissions.includes('writeRecord') && !withoutLease.includes(task))
  .map(([task]) => task as TaskName);
/** What tasks read before they renew the lease. */
const input = {
  member: 'i-1',
  observer: 'i-1',
  newMember: { instanceId: 'i-1' },
  leaving: { observer: 'i-1' },
  move: {},
  known: [],
  loss: {},
  hop: { to: '3.6.17' },
  wanted: { issuer: '', trusted: [] },
  timing: { members: [] },
  measured: [],
  stateInput: {},
};
const other = executionThat('RUNNING');
const take = () => run('takeLock', { purpose: 'upgrade', allowsJoining: false });

export function fencingTests(): void {
  test('every task with a stale token changes nothing and sends no command', async () => {
    await given({ lock: { holder: other, token: 4 } });
    expect(underLock.length).toBeGreaterThan(30);
    for (const task of underLock) {
      const { name, message } = await run(task, input).then(
        () => new Error('succeeded'),
        (error: Error) => error,
      );
      expect({ task, name, changes, commands }).toEqual({ task, name: 'LockHeld', changes: [], commands: [] });
      expect(message).toContain(`its token 3 is stale (current token 4, held by ${other})`);
    }
  });

  test.each([
    ['rotation', ['chooseInstance', 'addInstance', 'terminateInstance', 'recordReplacement']],
    ['region change', ['enableRegion', 'chooseMove', 'removeMember', 'disableRegion']],
    ['region change', ['finishRegionChange', 'abandonRegionChange']],
    ['upgrade', ['chooseHop', 'allowJoiningAs', 'recordHop', 'finishUpgrade']],
    ['migration', ['chooseTransport', 'finishTlsMigration']],
  ] as const)('the record of an earlier %s stops %j', async (name, tasks) => {
    const earlier = { token: 2 };
    await given({ rotation: earlier, regions: earlier, upgrade: earlier, transport: earlier });
    for (const task of tasks) {
      await fails(run(task, input), 'RecordConflict', `no longer contains the ${name} with token 3`);
      expect(changes).toEqual(['write lock']);
    }
  });

  test('the record of an operation with a newer token is not overwritten', async () => {
    await given({ transport: { token: 4 } });
    const begin = run('beginTlsMigration', { request: {}, plan: { from: 'plain', to: 'tls' } });
    await fails(begin, 'LockHeld', 'another migration has started since, with a newer fencing token than 3');
    expect(await stored('transport')).toMatchObject({ token: 4 });
  });

  test.each([
    [{}, 60_000],
    [{ pauseSeconds: 30 }, 90_000],
  ])('a lease of 60 s with %j is renewed for %d ms', async (pause, ms) => {
    await given();
    await run('stopJoining', pause);
    expect(await stored('lock')).toMatchObject({ holder: held.execution, token: 3, leaseUntilMs: Date.now() + ms });
  });

  test('a task fails without a lock', async () => {
    await fails(run('stopJoining'), 'LockHeld', '(current token 0, lock free)');
    expect(await run('releaseLock')).toEqual({ released: true });
    expect(changes).toEqual([]);
  });

  test.each([
    ['released', { token: 3 }],
    ['taken again', { holder: held.execution, token: 4 }],
  ])('a lock that is %s during the renewal is not overwritten', async (_, lock) => {
    await given();
    before('PutItem', 1, () => given({ lock }));
    await fails(run('stopJoining'), 'LockHeld');
    expect(await stored('lock')).toEqual({ cluster: process.env.CLUSTER, item: 'lock', ...lock });
  });

  test('a lock that is taken over during its release stays held', async () => {
    await given();
    before('PutItem', 1, () => given({ lock: { holder: other, token: 4 } }));
    await run('releaseLock');
    expect(changes).toEqual(['write lock']);
    expect(await stored('lock')).toMatchObject({ holder: other });
  });

  test.each(['GetItem', 'PutItem'])('an error of %s is not reported as a lost or released lock', async (operation) => {
    await given();
    refuse('dynamodb', operation);
    await fails(run('stopJoining'), 'Refused');
    await fails(run('releaseLock'), 'Refused');
  });

  test.each([
    ['has failed', executionThat('FAILED'), null, 4],
    ['is no longer known', other, 'ExecutionDoesNotExist', 4],
    ['is running', other, null, 'LockHeld'],
    ['will be redriven', executionThat('PENDING_REDRIVE'), null, 'LockHeld'],
    ['is no execution', executionThat('FAILED'), 'InvalidArn', 'LockHeld'],
    ['cannot be described', executionThat('FAILED'), 'Refused', 'Refused'],
    ['belongs to another machine', executionThat('FAILED').replace('Operation', 'Other'), null, 'LockHeld'],
  ])('the lock is taken over only from an ended execution: one that %s', async (_, holder, error, end) => {
    await given({ lock: { holder, token: 3 } });
    if (error !== null) refuse('states', 'DescribeExecution', error);
    const { token, name }: { token?: number; name?: string } = await take().catch((error) => error);
    expect(token ?? name).toBe(end);
    expect(changes).toEqual(end === 4 ? ['write lock', 'audit: lock taken with token 4'] : []);
  });

  test.each([2, 3])('the lock is taken in up to three attempts: %d conflicts', async (conflicts) => {
    for (let nth = 1; nth <= conflicts; nth++) before('PutItem', nth, () => given({ lock: { token: nth } }));
    if (conflicts === 2) expect(await take()).toEqual({ token: 3 });
    else await fails(take(), 'LockHeld', 'changed during each of 3 attempts');
  });

  test('each call logs its member and its outcome, also for a task that the function does not have', async () => {
    await run('releaseLock', { member: 'i-1', old: 'i-2' });
    await run('releaseLock', { newMember: { name: 'i-4' }, old: 'i-2' });
    await fails(run('unknown' as TaskName, { old: 'i-2' }), 'InvalidInput', "calls the task 'unknown'");
    expect(logged.map((line) => JSON.parse(line))).toMatchObject([
      { execution: held.execution, state: 'State', task: 'releaseLock', member: 'i-1', outcome: 'succeeded' },
      { member: 'i-4' },
      { member: 'i-2', outcome: expect.stringMatching(/^InvalidInput: the state 'State'/) },
    ]);
  });
}

import { DynamoDBClient, paginateScan } from '@aws-sdk/client-dynamodb';
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { LockRecord } from '#model/record/record.ts';
import { listed } from '../../../tasks/aws/pages.ts';
import { readItem } from '../../../tasks/aws/record.ts';
import { buildLock } from '../../../tasks/lock/decide/lockRules.ts';
import { renewLease } from '../../../tasks/lock/lease.ts';
import { releaseLock, takeLock } from '../../../tasks/steps/underLock.ts';
import { forAll } from '../../forAll.ts';
import { openTasksAws, type TasksAws } from '../localTasks.ts';

let aws: TasksAws;
let database: DynamoDBClient;
let cluster = 0;

beforeAll(async () => {
  aws = await openTasksAws({ TABLE: 'records', REGIONS: 'eu-west-1' });
  database = new DynamoDBClient({});
});
afterAll(async () => {
  database.destroy();
  await aws.close();
});
beforeEach(() => {
  process.env.CLUSTER = `cluster-${++cluster}`;
});

const take = (execution: string, leaseSeconds = 60) =>
  takeLock({ execution, purpose: 'upgrade', leaseSeconds, allowsJoining: false });

describe('the lock', () => {
  test('has one holder, and each new holder increases its token by one', async () => {
    expect(await take('one')).toEqual({ token: 1 });
    expect(await take('one')).toEqual({ token: 1 });
    await expect(take('two')).rejects.toMatchObject({
      name: 'LockHeld',
      message: expect.stringMatching(/\(one\) has held the operation lock/),
      facts: { ways: [{ command: ['etcd-appliance', 'status'] }] },
    });
    expect(await releaseLock({ execution: 'one', token: 1 })).toEqual({ released: true });
    expect(await releaseLock({ execution: 'one', token: 1 })).toEqual({ released: true });
    expect(await take('two')).toEqual({ token: 2 });
    const Items = await listed(paginateScan({ client: database }, { TableName: 'records' }), (page) => page.Items);
    const own = Items.map((item) => unmarshall(item)).filter((item) => item.cluster === process.env.CLUSTER);
    expect(
      own
        .filter(({ item }) => String(item).startsWith('audit#'))
        .map(({ what }) => what)
        .sort(),
    ).toEqual(['lock taken with token 1', 'lock taken with token 2', 'lock with token 1 released']);
  });

  test('goes to exactly one of several concurrent callers', async () => {
    const ends = await Promise.allSettled(['a', 'b', 'c', 'd', 'e'].map((execution) => take(execution)));
    expect(ends.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
    for (const end of ends) if (end.status === 'rejected') expect(end.reason).toMatchObject({ name: 'LockHeld' });
  });

  test('is renewed and released only by its holder', async () => {
    const { token } = await take('one', 1);
    await renewLease({ execution: 'one', token, leaseSeconds: 600 });
    expect((await readItem('lock'))?.leaseUntilMs).toBeGreaterThan(Date.now() + 500_000);
    for (const other of [
      { execution: 'two', token },
      { execution: 'one', token: token + 1 },
    ])
      await expect(renewLease({ ...other, leaseSeconds: 1 })).rejects.toMatchObject({ name: 'LockHeld' });
    await releaseLock({ execution: 'two', token });
    await releaseLock({ execution: 'one', token: token + 1 });
    await expect(take('two')).rejects.toMatchObject({ name: 'LockHeld' });
  });

  test('stays held after its lease has expired, until an operator decides', async () => {
    await take('crashed', -1);
    await expect(take('next')).rejects.toThrow('its lease has expired, so it may have crashed');
    expect(await take('crashed')).toEqual({ token: 1 });
  });
});

test('the lock’s token never decreases, and belongs to one holder', () => {
  const holder = fc.constantFrom('a', 'b', 'c');
  const step = fc.record({ holder, free: fc.boolean(), ended: fc.boolean(), nowMs: fc.nat({ max: 1e12 }) });
  forAll(fc.array(step, { maxLength: 30 }), (steps) => {
    let lock: LockRecord | null = null;
    const holders = new Map<number, string>();
    for (const { holder, free, ended, nowMs } of steps) {
      const before: LockRecord | null = lock;
      try {
        lock = buildLock(before, {
          cluster: 'etcd',
          execution: holder,
          purpose: '',
          nowMs,
          leaseSeconds: 60,
          allowsJoining: false,
          holderEnded: ended,
        });
        expect(lock.token).toBeGreaterThanOrEqual(before?.token ?? 1);
        expect(holders.get(lock.token) ?? holder).toBe(holder);
        holders.set(lock.token, holder);
      } catch (error) {
        expect(error).toMatchObject({ name: 'LockHeld' });
        expect(before?.holder).not.toBe(holder);
        expect(ended).toBe(false);
      }
      if (free && lock !== null) lock = { cluster: 'etcd', item: 'lock', token: lock.token };
    }
  });
});

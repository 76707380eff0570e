/** The start guard gives up data only on repeated evidence, and one member at a time. */
import { expect, jest, test } from '@jest/globals';
import { createStartGuard } from '../../../../agent/duties/boot/startGuard.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

const command = { binary: '/etcd', dataDir: '/data', arguments: ['--name=a', '--initial-cluster-state=new'] };
const started = { ...command, arguments: ['--name=a', '--initial-cluster-state=existing'] };
const failing = { failures: 8, lastOutput: 'panic: cannot use none as id' };
const damaged = { lastOutput: 'wal: crc mismatch' };
const end = { memberId: 'id-a', clusterId: 'c1', term: 3, lastTerm: 3, lastIndex: 500 };
const noQuorum = { state: null, reason: 'no quorum' };

/** Returns a view of these members. Those in upper case are down. */
function view(names: string, clusterId = 'c1') {
  const members = [...names].map((name) => knownMember(name.toLowerCase(), { healthy: name > 'Z' }));
  return { state: { clusterId, members, sinceChangeMs: 60_000 } };
}

/**
 * The guard of member a.
 * @param given results of its parts by name; a list: of consecutive calls
 */
function guarded(given: Record<string, unknown> = {}) {
  const part = (name: string, usual: unknown = null) => {
    const results = [name in given ? given[name] : usual].flat();
    return jest.fn().mockImplementation(() => {
      const result = results.length > 1 ? results.shift() : results[0];
      if (result instanceof Error) throw result;
      return result;
    });
  };
  const [noteReplaced, changed, busy] = [jest.fn(), [] as boolean[], given.busy];
  const sleep = () => (given.late ? Promise.resolve() : new Promise(() => {}));
  const context = contextWith({
    identity: { instanceId: 'a', address: 'a', ...(given.identity as object) },
    disk: {
      hasMember: part('hasMember', true),
      hasRun: part('hasRun', true),
      registration: part('registration'),
      member: part('member', { version: '3.6.17' }),
      previousMember: part('previous'),
    },
    notes: { progress: part('progress'), replaced: part('replaced'), noteReplaced },
    readClusterView: part('view', view('Abc')),
    record: { lock: part('lock') },
    turns: {
      async take(_, work) {
        if (typeof busy === 'string') return { busy };
        const done = await work({ check: part('check'), renew: async () => {} });
        changed.push(done.changed);
        return { ...done, busy: null };
      },
    },
    clock: { epochMs: () => 100_000_000, sleep },
  });
  const host = { readLog: part('log', end), freeBytes: part('freeBytes'), hostProblem: part('hostProblem') };
  const guard = createStartGuard(context, host);
  const decide = (cause = {}) => guard.decide(command, { meant: false, lastOutput: '', failures: 0, ...cause });
  return { guard, decide, noteReplaced, changed };
}

const lock = { holder: 'arn:up', purpose: 'RollingUpgrade', allowsJoining: true };
const replaced = { memberId: 'id-old', atMs: 99_999_000 };

test.each([
  ['is damaged, at the first failure', damaged, {}, 'corrupt'],
  ['is damaged, under a lock that allows joining', damaged, { lock }, 'corrupt'],
  ['is damaged, after a restart with the same release', damaged, { lock, previous: { version: '3.6.17' } }, 'corrupt'],
  ['of a voter is damaged again', damaged, { replaced, registration: { voter: true } }, 'corrupt'],
  ['fails a day after the last replacement', failing, { replaced: { ...replaced, atMs: 13_600_000 } }, 'failing'],
])('data is replaced if it %s', async (_, cause, given, giveUp) => {
  const { decide, noteReplaced, changed } = guarded(given);
  expect([await decide(cause), changed]).toEqual([{ giveUp }, [true]]);
  expect(noteReplaced).toHaveBeenCalledWith({ memberId: 'id-a', atMs: 100_000_000 });
});

test.each([
  ['etcd has not failed often enough', { ...failing, failures: 1 }, {}],
  ["etcd's log could not be read", { ...failing, lastOutput: '' }, {}],
  ['the data volume has no room', damaged, { freeBytes: 1 }],
  ['a port is in use', failing, { hostProblem: 'a port is in use' }],
  ['it was replaced less than 10 minutes ago', damaged, { replaced }],
  ['no quorum', failing, { view: noQuorum }],
  ['no quorum', damaged, { view: [view('Abc'), noQuorum] }],
  ['without this member, the healthy members are not a quorum', damaged, { view: [view('AbC'), view('Abc')] }],
  ['arn:up holds the lock', failing, { lock: [lock, null] }],
  ['arn:up holds the lock', failing, { lock: [null, lock] }],
  ['arn:up holds the lock', damaged, { lock, previous: { version: '3.5.36' } }],
  ['the cluster does not list this member', damaged, { identity: { instanceId: 'x', address: 'x' } }],
  ['the lock cannot be read: throttled', damaged, { lock: new Error('throttled') }],
  ['b has the turn', damaged, { busy: 'b has the turn' }],
  ['the turn has expired', damaged, { check: new Error('the turn has expired') }],
])('data is kept, and etcd starts again: %s (%#)', async (reason, cause, given) => {
  const { guard, decide, noteReplaced, changed } = guarded(given);
  expect(await decide(cause)).toEqual(started);
  expect(guard.plan).toContain(`its data is not replaced: ${reason}`);
  expect([noteReplaced.mock.calls, changed.includes(true)]).toEqual([[], false]);
  await decide();
  expect(guard.plan).toBeNull();
});

const removed = { giveUp: 'removed' };
const unread = new Error('damaged');
test.each([
  ['only the first view lacks its member', { view: [view('bcd'), view('Abc')] }, started],
  ['only the second view lacks its member', { view: [view('Abc'), view('bcd')] }, started],
  ['no second view confirms its removal', { view: [view('bcd'), noQuorum] }, started],
  ['another cluster lists its id', { view: view('Abc', 'c2') }, removed],
  ['its log is of an earlier member', { log: { ...end, memberId: 'id-old' } }, removed],
  ['its log is empty', { log: { ...end, memberId: '0' }, progress: { ...end, commit: 9 } }, started],
  ['its log is damaged, and its name is listed', { log: unread, identity: { address: 'x' } }, started],
  ['its log is damaged, and its address is listed', { log: unread, identity: { instanceId: 'x' } }, started],
  ['its log is damaged, and it is not listed', { log: unread, view: view('bcd') }, removed],
  ['its data disappears during the queries', { hasMember: [true, false] }, { giveUp: 'wiped' }],
  ['its first start is not recorded', { hasRun: false }, command],
])('the decision for an instance if %s', async (_, given, decision) => {
  expect(await guarded(given).decide()).toEqual(decision);
});

test('an outdated disk is kept while the other members are not a quorum without it', async () => {
  const { decide } = guarded({ progress: { ...end, commit: 501 }, view: view('AbcdEF') });
  expect(await decide()).toEqual({ giveUp: 'forgotten' });
  const held = guarded({ progress: { ...end, commit: 501 }, view: view('abC') });
  expect(await held.decide()).toEqual({ hold: expect.stringMatching(/not replaced yet: 2 of 2 .*not healthy: c$/) });
});

test('an outdated disk is kept while the cluster does not list its instance', async () => {
  const { decide } = guarded({ progress: { ...end, commit: 501 }, identity: { instanceId: 'x', address: 'x' } });
  expect(await decide()).toEqual({ hold: expect.stringContaining('does not list this member') });
});

test('etcd starts if the cluster does not answer in time', async () => {
  const { decide } = guarded({ view: new Promise(() => {}), late: true });
  expect(await decide()).toEqual(started);
});

test('etcd does not start if the agent lacked the resources to check its log', async () => {
  const log = Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  await expect(guarded({ log }).decide()).rejects.toThrow('too many open files');
});

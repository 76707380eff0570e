import { describe, expect, test } from '@jest/globals';
import {
  type AdoptionRecord,
  backwardPhases,
  blocksJoining,
  findOldInstance,
  forwardPhases,
  hasReached,
  isMixed,
  isUnderWay,
  parseEndpointAddress,
  writesOldNames,
} from '#model/record/adoption.ts';
import { countRequestsBetween, parseClientCounts } from '#model/reports/clientRequests.ts';
import {
  decideRemoval,
  formatLockValue,
  type MixedFacts,
  type Side,
  selectHealthyVoters,
  selectSide,
  whyLockKeyDoesNotProtect,
} from '#model/rules/adoptionSteps.ts';
import { knownMember } from '../members.ts';

test('the phases', () => {
  const phases = [...forwardPhases, ...backwardPhases];
  expect(phases.filter((phase) => isMixed({ phase }))).toEqual(['joining', 'serving', 'removing', 'leaving']);
  expect(phases.filter((phase) => !isUnderWay({ phase }))).toEqual(['adopted', 'finished', 'rolledBack']);
  expect(isUnderWay(null)).toBe(false);
  expect(phases.filter((phase) => hasReached({ phase }, 'adopted'))).toEqual(['adopted', 'finished']);
  expect(phases.filter((phase) => hasReached({ phase }, 'releasing'))).toEqual(['releasing', 'rolledBack']);
});

test('no instance joins during the preparation, or from the start of a rollback on', () => {
  const blocking = [...forwardPhases, ...backwardPhases].filter((phase) => blocksJoining({ phase }));
  expect(blocking).toEqual(['preparing', 'leaving', 'releasing', 'rolledBack']);
  expect([null, undefined].map(blocksJoining)).toEqual([false, false]);
});

test.each([
  [{ phase: 'serving', hasSwitched: true }, true],
  [{ phase: 'releasing', hasSwitched: true }, true],
  [{ phase: 'releasing' }, false],
  [{ phase: 'rolledBack', hasSwitched: true }, false],
])('with %j, the agents write the old DNS names: %s', (adoption, writes) =>
  expect(writesOldNames(adoption as AdoptionRecord)).toBe(writes),
);

test('a member is new unless it is foreign, and a learner is no healthy voter', () => {
  const members = [knownMember('a'), knownMember('b', { foreign: true, isLearner: true })];
  expect([selectSide('new', members), selectSide('old', members)]).toEqual([[members[0]], [members[1]]]);
  expect(selectHealthyVoters(members)).toEqual([members[0]]);
});

test('an address has its port, unless that is the default of etcd', () => {
  const urls = ['http://a:2379', 'http://a:4001', 'https://a:443', 'http://a:80'];
  expect(urls.map(parseEndpointAddress)).toEqual(['a', 'a:4001', 'a:443', 'a:80']);
});

test('an old member that joined after the preflight has the instance in its name', () => {
  const old = { members: [{ name: 'a', address: '', instanceId: 'i-1' }], group: { name: 'old', suspends: [] } };
  expect(['a', 'i-0123abcd', 'b'].map((name) => findOldInstance(old, name))).toEqual(['i-1', 'i-0123abcd', undefined]);
  expect(findOldInstance({ members: [] }, 'i-0123abcd')).toBeUndefined();
});

describe('the next removal', () => {
  /** @param names `o1` is an old member, `n1` a new one. With `-` it is down, and with `*` it leads */
  function next(names: string, side: Side, more: Partial<MixedFacts> = {}, needed = 3): string {
    const all = names.split(' ');
    const members = all.map((one) =>
      knownMember(one.slice(0, 2), { foreign: one[0] === 'o', healthy: one[2] !== '-' }),
    );
    const leaderId = members[all.findIndex((one) => one.endsWith('*'))]?.id ?? null;
    const decision = decideRemoval(
      { members, leaderId, version: '3.3.0', sinceChangeMs: 5_000, ...more },
      side,
      needed,
    );
    if (decision.action === 'remove') return `remove ${decision.member.name}`;
    if (decision.action === 'handOver') return `hand over to ${decision.to.map(({ name }) => name)}`;
    return decision.action === 'wait' ? decision.reason : 'done';
  }

  test.each<[string, Side, string]>([
    ['o1 o2 o3 n1* n2 n3', 'old', 'remove o1'],
    ['o1 o2- o3 n1* n2 n3', 'old', 'remove o2'],
    ['o1* o2 o3 n1 n2 n3', 'old', 'hand over to n1,n2,n3'],
    ['o1 o2 o3 n1* n2 n3-', 'old', '2 of 3 new members are healthy voters'],
    ['o1 o2- o3 n1* n2 n3-', 'old', 'remove o2'],
    ['n1* n2 n3', 'old', 'done'],
    ['o1* o2 o3 n1 n2 n3', 'new', 'remove n1'],
    ['o1 o2 o3 n1 n2* n3', 'new', 'hand over to o1,o2,o3'],
    ['o1- o2 o3 n1 n2* n3', 'new', '2 of 3 old members are healthy voters'],
  ])('in %s, of the %s side: %s', (names, side, expected) => expect(next(names, side)).toBe(expected));

  test('before 3.3, the leader goes last', () => {
    expect(next('o1* o2 n1 n2 n3', 'old', { version: '3.2.32' })).toBe('remove o2');
    expect(next('o1* n1 n2 n3', 'old', { version: '3.2.32' })).toBe('remove o1');
  });

  test('hands over to a single member that stays, and not if none does', () => {
    expect(next('o1 n1* n2', 'new', {}, 1)).toBe('hand over to o1');
    expect(next('o1* o2- o3 n1-', 'old')).toBe('remove o2');
  });

  test('keeps the quorum, and waits for the last change', () => {
    expect(next('o1* o2- o3- n1 n2', 'new', {}, 1)).toContain('without n1, the quorum would be lost');
    expect(next('o1 n1* n2 n3', 'old', { sinceChangeMs: 4_999 })).toContain('only seconds ago');
  });
});

test('a member joins only after the old leader has read the lock key of this cluster', () => {
  const value = formatLockValue('etcd', 1_000);
  expect(whyLockKeyDoesNotProtect(null, 'etcd', 36_000)).toContain('does not exist');
  expect(whyLockKeyDoesNotProtect('i-1', 'etcd', 36_000)).toContain('i-1 holds the key /_upgrade_lock');
  expect(whyLockKeyDoesNotProtect(value, 'other', 36_000)).toContain('holds the key');
  expect(whyLockKeyDoesNotProtect(value.replace('etcd-appliance', 'other'), 'etcd', 36_000)).toContain('holds the key');
  expect(whyLockKeyDoesNotProtect(value, 'etcd', 35_999)).toContain('may not have read');
  expect(whyLockKeyDoesNotProtect(value, 'etcd', 36_000)).toBeNull();
});

describe('the requests of clients', () => {
  test('of etcd 2.3', () => {
    const metrics = [
      '# HELP etcd_http_received_total{method="PUT"} 1000',
      'etcd_http_received_total{method="PUT"} 7',
      'etcd_http_received_total{method="QGET"} 1e+03',
      'etcd_store_watchers 2',
    ];
    expect(parseClientCounts(metrics.join('\n'), '2.3.8')).toEqual({
      requests: 7,
      linearizableReads: 1_000,
      streams: 2,
    });
  });

  test.each(['2.3.8', '3.2.32'])('of a leader with etcd %s, whose raft index the agents sample', (version) => {
    const metrics = 'etcd_http_received_total{method="HEAD"} 489\netcd_http_received_total{method="GET"} 2';
    expect(parseClientCounts(metrics, version).requests).toBe(2);
  });

  test('of etcd 3.4, without the calls that only agents make', () => {
    const grpc = (name: string, service: string, method: string, count: number) =>
      `grpc_server_${name}_total{grpc_method="${method}",grpc_service="etcdserverpb.${service}"} ${count}`;
    const metrics = [
      grpc('started', 'KV', 'Put', 10),
      grpc('started', 'KV', 'Range', 20),
      grpc('started', 'Maintenance', 'Status', 40),
      grpc('started', 'Lease', 'LeaseKeepAlive', 5),
      grpc('handled', 'Lease', 'LeaseKeepAlive', 3),
      'etcd_debugging_mvcc_watch_stream_total 4',
    ];
    expect(parseClientCounts(metrics.join('\n'), '3.4.15')).toEqual({
      requests: 15,
      linearizableReads: 20,
      streams: 6,
    });
  });

  test('leave out the checks of the agents, also after a restart of etcd', () => {
    const before = { requests: 10, linearizableReads: 100, streams: 0 };
    const until = (requests: number, linearizableReads: number) =>
      countRequestsBetween(before, { requests, linearizableReads, streams: 0 }, 60_000, 3);
    expect([until(10, 165), until(10, 166), until(12, 100), until(3, 70)]).toEqual([0, 1, 2, 8]);
  });
});

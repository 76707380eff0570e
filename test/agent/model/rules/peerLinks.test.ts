import { describe, expect, test } from '@jest/globals';
import {
  countMissingLinks,
  findClosedLinks,
  listLinks,
  type PeerReport,
  parseConnectedPeers,
} from '#model/rules/peerLinks.ts';

const formatLine = (remote: string, active: number): string =>
  `etcd_network_active_peers{Local="7339c4e5e833c029",Remote="${remote}"} ${active}\n`;

test('a peer is connected while its gauge is above zero', () => {
  const page = `# TYPE etcd_network_active_peers gauge\n${formatLine('729934363faa4a24', 1)}${formatLine('b548c2511513015', 0)}`;
  expect(parseConnectedPeers(page)).toEqual(['729934363faa4a24']);
});

test('a release without the metric says nothing about its peers', () => {
  expect(parseConnectedPeers('etcd_server_has_leader 1\n')).toBeNull();
});

describe('the links of a, b and c', () => {
  type Reports = Readonly<Record<string, PeerReport>>;
  const allOpen = { a: 'open', b: 'open', c: 'open' } as const;
  const probed = (changes: PeerReport['peerPorts'] = {}): PeerReport => ({ peerPorts: { ...allOpen, ...changes } });
  const listMembers = (reports: Reports) => ['a', 'b', 'c'].map((id) => ({ id, ...(reports[id] ?? probed()) }));
  const listClosed = (reports: Reports) =>
    findClosedLinks(listMembers(reports)).map(({ from, to, back }) => `${from.id}>${to.id} ${back}`);
  const countMissing = (reports: Reports) => listMembers(reports).map((one, _, all) => countMissingLinks(one, all));
  const restarted = { peerPorts: { b: 'open', c: 'open' } } as const;

  test.each<[string, Reports, readonly string[], readonly number[]]>([
    ['slow ones', { a: probed({ b: 'slow', c: 'slow' }), b: probed({ a: 'slow' }) }, [], [0, 0, 0]],
    ['a closed port', { b: probed({ a: 'closed' }), c: probed({ a: 'closed' }) }, ['b>a yes', 'c>a yes'], [2, 0, 0]],
    ['a cut', { a: probed({ c: 'closed' }), c: probed({ a: 'closed' }) }, ['a>c no', 'c>a no'], [1, 0, 1]],
    ['a fault that has just begun', { b: probed({ a: 'failing' }) }, [], [1, 0, 0]],
    ['a short restart', { a: restarted, b: probed({ a: 'failing' }) }, [], [0, 0, 0]],
    ['a long restart', { a: restarted, b: probed({ a: 'closed' }) }, [], [1, 0, 0]],
    [
      'a firewall on the host',
      { a: probed({ a: 'closed' }), b: probed({ a: 'closed' }), c: probed({ a: 'closed' }) },
      ['b>a yes', 'c>a yes'],
      [2, 0, 0],
    ],
    ['a port that only its own agent misses', { a: probed({ a: 'closed' }) }, [], [0, 0, 0]],
    ['a dead instance', { a: {}, b: probed({ a: 'closed' }), c: probed({ a: 'closed' }) }, [], [2, 0, 0]],
    [
      'a silent agent whose member a third one reaches',
      { a: {}, b: probed({ a: 'closed' }) },
      ['b>a unknown'],
      [1, 0, 0],
    ],
    ['agents without probes', { a: {}, b: {}, c: {} }, [], [0, 0, 0]],
    [
      'a cut between agents without probes',
      { b: { unconnectedPeers: ['c'] }, c: { unconnectedPeers: ['b'] } },
      ['b>c no', 'c>b no'],
      [0, 1, 1],
    ],
    [
      'one direction, which etcd reports at both ends',
      { a: { ...probed(), unconnectedPeers: ['b'] }, b: { ...probed({ a: 'closed' }), unconnectedPeers: ['a'] } },
      ['b>a yes'],
      [1, 0, 0],
    ],
  ])('%s', (_, reports, closed, missing) => {
    expect([listClosed(reports), countMissing(reports)]).toEqual([closed, missing]);
  });

  test('the assessment learns that raft works over one direction', () => {
    const a = { ...probed(), unconnectedPeers: ['b'] };
    const b = { ...probed({ a: 'closed' }), unconnectedPeers: ['a'] };
    expect(listLinks(listMembers({ a, b })).filter(({ from, to }) => ![from, to].includes('c'))).toEqual([
      { from: 'a', to: 'b', raft: 'unknown', peerPort: 'yes' },
      { from: 'b', to: 'a', raft: 'unknown', peerPort: 'no' },
    ]);
  });
});

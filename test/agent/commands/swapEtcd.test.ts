import { expect, jest, test } from '@jest/globals';
import type { MemberSpec } from '#model/process/arguments.ts';
import { swapEtcd } from '../../../agent/commands/swapEtcd.ts';
import type { ClusterView } from '../../../agent/duties/runtime/view/clusterView.ts';
import { elapsedMs, inFakeTime } from '../../fakes/time.ts';
import type { Partly } from '../../partly.ts';
import { partly } from '../../partly.ts';
import { membershipOf } from '../duties/trace.ts';
import { knownMember } from '../model/members.ts';
import { contextWith } from './fakeMember.ts';
import { newer, older, specOf } from './upgradeWorld.ts';

type View = Partly<ClusterView>;

const [http, https] = ['http://10.0.0.1:2380', 'https://10.0.0.1:2380'];
const plain = specOf(newer);
const secure = partly<MemberSpec>({ ...plain, tls: { server: {}, peer: {} } });
const other = knownMember('i-2');
const peer = { address: 'i-2', healthy: true, clusterVersion: '3.4.0' };
const own = (...peerUrls: string[]) => knownMember('i-1', { peerUrls });
const view = (members = [other, own(http)], peers = [peer]) => ({ state: { members, peers, leaderId: null } });
const unknown = { state: null, reason: 'no leader' };

/** Swaps from plain HTTP and the new release. */
async function swapped(to: MemberSpec, readView: () => View, refusal = '') {
  const events: string[] = [];
  const audited: unknown[] = [];
  const context = contextWith({
    address: '10.0.0.1',
    record: { audit: async ({ event }: { event?: string }) => void audited.push(event) },
    readClusterView: async () => readView(),
    supervisor: {
      async swap(_purpose: string, next: () => Promise<unknown>) {
        events.push('stop');
        await next();
        events.push('start');
      },
    },
    membership: membershipOf((address) => ({
      async update(id: string, url: string) {
        if (refusal !== '') throw new Error(refusal);
        events.push(`${id} ${url} through ${address}`);
      },
    })),
  });
  const note = () => void events.push('note');
  const how = { from: plain, to, binary: 'etcd', what: 'changed', why: '', note } as const;
  return { ...(await inFakeTime(() => swapEtcd(how, context))), events, audited };
}

test('a swap that has not happened fails, and is not audited', async () => {
  const audit = jest.fn(async () => {});
  const context = contextWith({ record: { audit }, supervisor: { swap: async () => {} } });
  const how = { from: plain, to: plain, binary: 'etcd', what: 'changed', why: '', note: () => {} } as const;
  await expect(swapEtcd(how, context)).rejects.toThrow('no longer supervises');
  expect(audit).not.toHaveBeenCalled();
});

const moved = `id-i-1 ${https} through i-2`;

test.each<[string, () => View, string[]]>([
  ['changes while the member is stopped', view, ['stop', moved]],
  ['changes before the only member stops', () => view([own(http)]), [moved, 'stop']],
  ['changes once the others have a leader', () => (elapsedMs() < 9_000 ? unknown : view()), ['stop', moved]],
  ['replaces a list of URLs', () => view([other, own(https, http)]), ['stop', moved]],
  ['is not changed twice', () => view([other, own(https)]), ['stop']],
])('the peer URL %s', async (_, readView, before) => {
  expect(await swapped(secure, readView)).toMatchObject({ events: [...before, 'note', 'start'], audited: [undefined] });
});

test.each<[string, View, string?]>([
  ['no leader', unknown],
  ['no healthy member lists it', view([other, knownMember('i-3')])],
  ['no member answers a linearizable read', view(undefined, [{ ...peer, healthy: false }])],
  ['etcdserver: timeout', view(), 'etcdserver: timeout'],
])(
  'etcd does not start with a new scheme if the peer URL stays for 10 s: %s',
  async (why, given, refusal = undefined) => {
    const message = `the peer URL of i-1 was not changed: ${why}`;
    expect(await swapped(secure, () => given, refusal)).toMatchObject({ message, ms: 10_000, events: ['stop'] });
  },
);

test.each<[string, string, () => View]>([
  ['a newer minor', '3.6.5', () => unknown],
  ['an older patch', '3.5.30', () => unknown],
  ['an older minor on the only member', older, () => ({ ...unknown, alone: true })],
  ['an older minor once the others report its version', older, () => (elapsedMs() < 9_000 ? unknown : view())],
])('etcd starts with %s', async (_, version, readView) => {
  expect(await swapped(specOf(version), readView)).toMatchObject({
    events: ['stop', 'note', 'start'],
    audited: ['version'],
  });
});

test.each<[string, View, number]>([
  ['no other member reports the cluster version', unknown, 10_000],
  [
    'the cluster version is 3.5.0, so etcd 3.4.45 can no longer start',
    view([], [{ ...peer, clusterVersion: '3.5.0' }]),
    0,
  ],
])('an older minor is refused after the stop if %s', async (message, given, ms) => {
  expect(await swapped(specOf(older), () => given)).toMatchObject({ message, ms, events: ['stop'] });
});

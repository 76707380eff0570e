import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { survey } from '../../../agent/commands/survey.ts';
import { layoutBelow } from '../../../agent/host/layout.ts';
import { deadlines } from '../../fakes/time.ts';
import { newFolder } from '../../folders.ts';
import { type Answers, fakeEtcd } from '../etcdStub.ts';
import { contextWith, put, putSnapshot, versionOf } from './fakeMember.ts';

async function surveyed(spec: object | null, answers: Answers = {}, parts = {}) {
  const context = contextWith({
    ...parts,
    address: (await fakeEtcd(answers)).address,
    describe: async () => ({ instanceId: 'i-1' }),
    disk: { member: () => spec },
    transport: {
      startedWith: () => ({ trusted: ['old'], issuer: 'old' }),
      onDisk: () => ({ trusted: ['old', 'new'], issuer: 'new' }),
      state: () => ({ endsAt: 'tomorrow' }),
    },
  });
  put(join(context.layout.releases, '3.5.36/etcd'), 'program');
  putSnapshot(context, 30);
  return survey(context);
}

const plain = { transport: 'plain', trusted: [], issuer: '', endsAt: null };
const silent = { raftIndex: null, authEnabled: null, v2Keys: null };

test('an instance without a member reports its disk', async () => {
  const member = { security: plain, snapshotCount: 0, v2Api: false, ...silent, v2Problem: '' };
  const arch = { x64: 'amd64', arm64: 'arm64' }[process.arch as string];
  const { longestMs } = deadlines();
  const found = await surveyed(null);
  expect(longestMs()).toBe(1_500);
  expect(found).toMatchObject({ ...member, snapshotIndex: 30, releases: ['3.5.36'], arch });
  expect(Math.min(found.freeBytes, found.releasesFreeBytes, found.dataBytes)).toBeGreaterThan(0);
});

test('a member reports how it runs, and as many keys of the v2 API as leave room for the rest of a reply', async () => {
  const found = await surveyed(
    { version: '3.5.36', v2Api: true, tuning: { snapshotCount: 100 } },
    {
      ...versionOf('3.5.36'),
      'GRPC /maintenance/status': { raftIndex: '40' },
      'GET /v2/keys/': { node: { nodes: Array(51).fill({ key: `/key${'\u0001'.repeat(200)}` }) } },
    },
  );
  expect(found).toMatchObject({ security: plain, snapshotCount: 100, v2Api: true, raftIndex: 40 });
  expect(found.v2Keys?.[0]).toMatch(/^\/key/);
  expect(JSON.stringify(found).length).toBeLessThan(24_000 / 4);
});

test('a member whose calls fail reports why its v2 keys are unknown', async () => {
  const found = await surveyed({ version: '3.5.36' }, { ...versionOf('3.5.36'), 'GET /v2/keys/': 503 });
  expect(found).toMatchObject({ ...silent, v2Problem: expect.stringMatching(/^listing.*503/) });
});

test.each([
  ['3.1.20', 'old'],
  ['3.2.32', 'new'],
])('etcd %s trusts the authorities of its start, and serves the %s certificate', async (version, issuer) => {
  const { security } = await surveyed({ version, tls: {} });
  expect(security).toEqual({ transport: 'tls', trusted: ['old'], issuer, endsAt: 'tomorrow' });
});

test('copies of old data count as free space, except the one that is still needed', async () => {
  const layout = { ...layoutBelow(newFolder()), dataVolume: join(newFolder(), 'not-mounted') };
  put(join(layout.setAside, '2026-01-01T100000.000Z-corrupt/db'), 'needed');
  put(join(layout.setAside, '2026-01-02T100000.000Z-failing/db'), 'spare');
  expect(await surveyed(null, {}, { layout })).toMatchObject({ freeBytes: 5 });
});

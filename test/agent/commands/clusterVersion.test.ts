import { expect, jest, test } from '@jest/globals';
import { awaitClusterVersion, takeRaftSnapshot } from '../../../agent/commands/clusterVersion.ts';
import { inFakeTime, startMs, useTimersWithSleep } from '../../fakes/time.ts';
import { type Answers, fakeEtcd } from '../etcdStub.ts';
import { contextWith, putSnapshot, versionOf } from './fakeMember.ts';

const serving = {
  'GRPC /kv/put': {},
  'GRPC /kv/range': { kvs: [{ value: 'dg==' }] },
  'GRPC /maintenance/status': { raftIndex: '40' },
};

/** The command was received 1 s ago, and has 200 ms left. */
async function member(more: Answers = {}) {
  const { address, requests } = await fakeEtcd({ ...versionOf('3.5.36'), ...serving, ...more });
  return { requests, context: contextWith({ address, receivedAtMs: startMs - 1_000 }) };
}
const timeoutMs = 1_200;

test.each(['3.5.0', ''])(
  'a member has reached the cluster version "%s" once it has written',
  async (clusterVersion) => {
    const { context, requests } = await member();
    const reported = await inFakeTime(() => awaitClusterVersion({ clusterVersion, timeoutMs }, context));
    expect(reported).toEqual({ member: 'i-1', clusterVersion: '3.5.0', raftIndex: 40, ms: 0 });
    expect(requests).toContain('GRPC /kv/put');
  },
);

test('a long wait for the cluster version logs why', async () => {
  const { context } = await member(versionOf('3.5.36', '3.4.0'));
  const log = jest.spyOn(context, 'log');
  await inFakeTime(() => awaitClusterVersion({ clusterVersion: '3.5.0', timeoutMs: 6_000 }, context));
  expect(log.mock.calls).toEqual([[expect.stringContaining('waits'), { reason: expect.stringMatching(/i-1.*3\.4/) }]]);
});

test('the agent deletes the v2 keys of health checks, and continues if that fails', async () => {
  const deletion = 'DELETE /v2/keys/_etcd-appliance?recursive=true';
  const { context, requests } = await member({
    ...versionOf('3.3.27', '3.3.0'),
    ...serving,
    [deletion]: 500,
  });
  const reported = await inFakeTime(() => awaitClusterVersion({ clusterVersion: '3.3.0', timeoutMs }, context));
  expect([reported, requests]).toMatchObject([{ raftIndex: 40 }, expect.arrayContaining([deletion])]);
});

test.each<[string, Answers, RegExp]>([
  ['reports an older one', versionOf('3.5.36', '3.4.0'), /version 3\.5\.0 within 1\.2 s: it reports 3\.4\.0/],
  ['reports it but rejects writes', { 'GRPC /kv/put': 503 }, /within 1\.2 s: .*400/],
])('a member that %s has not reached the cluster version', async (_, answers, text) => {
  const { context } = await member(answers);
  const ended = await inFakeTime(() => awaitClusterVersion({ clusterVersion: '3.5.0', timeoutMs }, context));
  expect(ended).toEqual({ fault: 'ClusterVersionNotReached', message: expect.stringMatching(text), ms: 400 });
});

test('the agent writes until a raft snapshot covers the entries that were present at the start', async () => {
  let index = 40;
  const { context } = await member({
    'GRPC /maintenance/status': () => ({ raftIndex: index }),
    'GRPC /kv/put': () => {
      if (++index % 8 === 0) putSnapshot(context, index === 48 ? 39 : 40);
      return index > 56 ? 503 : {};
    },
  });
  const taken = await inFakeTime(() => takeRaftSnapshot({ timeoutMs }, context));
  expect(taken).toEqual({ member: 'i-1', snapshotIndex: 40, ms: 0 });
});

test('without a raft snapshot, the fault has the last error', async () => {
  const { context } = await member({ 'GRPC /maintenance/status': 503 });
  const message = expect.stringMatching(/i-1 took no raft snapshot within 1\.2 s: .*400/);
  const ended = await inFakeTime(() => takeRaftSnapshot({ timeoutMs }, context));
  expect(ended).toEqual({ fault: 'RaftSnapshotNotTaken', message, ms: 400 });
});

test('if the writes cause no raft snapshot in time, the fault has both indexes', async () => {
  const { context } = await member({ 'GRPC /kv/put': () => ({ slow: Boolean(jest.advanceTimersByTime(200)) }) });
  putSnapshot(context, 39);
  useTimersWithSleep();
  const taken = takeRaftSnapshot({ timeoutMs }, { ...context, receivedAtMs: performance.now() });
  await expect(taken).rejects.toThrow('its newest snapshot is at 39, and its Raft log was at 40');
});

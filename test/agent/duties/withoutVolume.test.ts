/** Without its data volume, a member is neither started nor taken for wiped, and it continues when the volume returns. */
import { readdirSync } from 'node:fs';
import { expect, jest, test } from '@jest/globals';
import { createStartGuard } from '../../../agent/duties/boot/startGuard.ts';
import { readInstanceFacts } from '../../../agent/duties/membership/leaveFacts.ts';
import { createDisk, mayHoldMember } from '../../../agent/duties/runtime/disk.ts';
import { createReports } from '../../../agent/duties/runtime/reports.ts';
import { partly } from '../../partly.ts';
import { mountedVolume } from '../host/mountedVolume.ts';
import { instance } from './boot/bootedInstance.ts';
import { contextWith } from './context.ts';

type Host = ReturnType<typeof mountedVolume>;
const faults: [string, (host: Host) => void, (host: Host) => void][] = [
  ['is not mounted', (host) => host.unmount(), (host) => host.mount()],
  ['fails with EIO', (host) => host.fail('EIO'), (host) => host.fail(null)],
];

function member() {
  const one = instance();
  const host = mountedVolume(one.layout);
  const disk = createDisk(one.layout, host.volume);
  Object.assign(one.context, { disk });
  one.holdMember();
  disk.noteRun();
  return { ...one, disk, host };
}

test.each(faults)('after a boot, a member waits while its volume %s', async (text, begin, end) => {
  const { outcome, host, setAside, layout, record } = member();
  const markers = readdirSync(layout.state);
  begin(host);
  expect(await outcome()).toBe(`starting: its data volume ${text}`);
  end(host);
  expect([await outcome(), setAside(), readdirSync(layout.state)]).toEqual(['/releases/3.6.17/etcd', [], markers]);
  expect(record.claimStart).not.toHaveBeenCalled();
});

test('a founder does not claim its start before its volume is mounted', async () => {
  const { outcome, layout, context, record } = instance();
  const host = mountedVolume(layout);
  Object.assign(context, { disk: createDisk(layout, host.volume) });
  record.readStarted.mockImplementationOnce(async () => host.unmount());
  expect([await outcome(), record.claimStart.mock.calls]).toEqual(['starting: its data volume is not mounted', []]);
  host.mount();
  expect(await outcome()).toBe('/releases/3.5.36/etcd');
});

test.each(faults)('etcd is held while its volume %s, and then tries its data again', async (text, begin, end) => {
  const { disk, host } = member();
  const [reports, readLock] = [createReports(), jest.fn()];
  const readClusterView = async () => ({ state: null, reason: 'no quorum' });
  const parts = {
    identity: { instanceId: 'i-1' },
    disk,
    reports,
    notes: { progress: () => null },
    record: { lock: readLock },
  };
  const guard = createStartGuard(contextWith({ ...parts, readClusterView }), partly({ readLog: () => null }));
  const command = { binary: '/etcd', dataDir: '/data', arguments: [] };
  const cause = { meant: false, lastOutput: 'unexpected fault address', failures: 8 };
  begin(host);
  expect(await guard.decide(command, cause)).toEqual({ hold: `its data volume ${text}` });
  end(host);
  expect([await guard.decide(command, cause), guard.plan, reports.all()]).toEqual([command, null, []]);
});

test('no marker is written or removed without the volume', () => {
  const { disk, host, layout } = member();
  const [markers, spec] = [readdirSync(layout.state), disk.member()];
  host.unmount();
  const changes = [
    () => disk.setAside('wiped'),
    () => disk.keepMember(partly({})),
    () => disk.own('i-1'),
    () => disk.register(null),
    () => disk.resumeWith(layout.state, partly({})),
    disk.newClaim,
    disk.noteRun,
    disk.beginRestore,
  ];
  for (const change of changes) expect(change).toThrow('is not mounted');
  expect([readdirSync(layout.state), readdirSync(layout.dataVolume), disk.member()]).toEqual([markers, [], spec]);
});

test.each(faults)('a terminated instance whose volume %s may hold the only copy', async (_, begin) => {
  const { disk, host, context } = member();
  begin(host);
  const facts = await readInstanceFacts(contextWith({ ...context, dormancy: { isStored: () => false } }), partly({}));
  expect([facts.disk, mayHoldMember(disk)]).toEqual(['member', true]);
});

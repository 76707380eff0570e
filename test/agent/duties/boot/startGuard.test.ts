import { beforeEach, describe, expect, test } from '@jest/globals';
import type { LogOnDisk, RaftProgress } from '#model/data/progress.ts';
import { createStartGuard, type StartGuard } from '../../../../agent/duties/boot/startGuard.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import type { StartCause } from '../../../../agent/duties/runtime/supervise.ts';
import type { ClusterView } from '../../../../agent/duties/runtime/view/clusterView.ts';
import type { Replaced } from '../../../../agent/host/markers.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';

const command = { binary: '/etcd', dataDir: '/data', arguments: ['--initial-cluster-state=new'] };
const started = { ...command, arguments: ['--initial-cluster-state=existing'] };
const boot: StartCause = { meant: false, lastOutput: '', failures: 0 };
const restart: StartCause = { ...boot, meant: true };
const failed: StartCause = { meant: false, lastOutput: 'panic: cannot use none as id', failures: 8 };

let disk: { member: boolean; ran: boolean };
let end: LogOnDisk | null;
let progress: RaftProgress | null;
let replaced: Replaced | null;
let listed: readonly string[];
let healthy: readonly string[];
let looks: number;
let reports: ReturnType<typeof createReports>;
let guard: StartGuard;

function noteReplaced(note: Replaced): void {
  replaced = note;
}

function forgetMember(): void {
  progress = null;
}

/** Members a, b and c; this instance is i-a. */
function readClusterView(): ClusterView {
  looks++;
  const up = listed.filter((id) => healthy.includes(id));
  if (up.length * 2 <= listed.length) return { state: null, reason: 'no member answers a linearizable read' };
  const members = listed.map((id) => knownMember(`i-${id[0]}`, { id, healthy: up.includes(id) }));
  return partly({ state: { clusterId: 'c1', members, sinceChangeMs: 60_000 } });
}

beforeEach(() => {
  disk = { member: true, ran: true };
  end = { memberId: 'a', clusterId: 'c1', term: 3, lastTerm: 3, lastIndex: 500 };
  progress = { memberId: 'a', clusterId: 'c1', term: 3, commit: 420 };
  replaced = null;
  listed = ['a', 'b', 'c'];
  healthy = ['b', 'c'];
  looks = 0;
  reports = createReports();
  const context = contextWith({
    identity: { instanceId: 'i-a', address: '10.0.0.1' },
    disk: {
      hasMember: () => disk.member,
      hasRun: () => disk.ran,
      registration: () => null,
      member: () => null,
      previousMember: () => null,
    },
    notes: { progress: () => progress, forgetMember, replaced: () => replaced, noteReplaced },
    readClusterView: async () => readClusterView(),
    record: { lock: async () => null },
    turns: freeTurns(),
    reports,
  });
  guard = createStartGuard(context, { readLog: () => end, freeBytes: () => null, hostProblem: async () => null });
});

describe('etcd', () => {
  test('starts with a complete log; an intended restart does not wait for the cluster', async () => {
    expect(await guard.decide(command, restart)).toEqual(started);
    expect(looks).toBe(0);
    expect(await guard.decide(command, boot)).toEqual(started);
    expect(guard.plan).toBeNull();
  });

  test('starts while the cluster lists the member, even if its last output reports its removal', async () => {
    const lastOutput = 'the member has been permanently removed from the cluster';
    expect(await guard.decide(command, { ...boot, lastOutput })).toEqual(started);
  });

  test('starts without a quorum, since this member may complete it', async () => {
    healthy = ['b'];
    expect(await guard.decide(command, boot)).toEqual(started);
  });

  test.each([
    ['boot', boot],
    ['an intended restart', restart],
  ])('does not start with a log that lost committed entries, at %s', async (_, cause) => {
    end = { memberId: 'a', clusterId: 'c1', term: 3, lastTerm: 3, lastIndex: 120 };
    healthy = ['b'];
    expect(await guard.decide(command, cause)).toEqual({ hold: expect.stringContaining('ends with entry 120') });
    const [problem] = reports.all();
    expect(problem?.heading).toBe('disk-outdated');
    expect(problem?.text).toContain('Do not terminate any other member');
    // An operator who restored all volumes on purpose removes the note.
    const noted = progress;
    progress = null;
    expect(await guard.decide(command, cause)).toEqual(started);
    expect(reports.all()).toEqual([]);
    progress = noted;
    healthy = ['b', 'c'];
    expect(await guard.decide(command, cause)).toEqual({ giveUp: 'forgotten' });
  });

  test('does not start without a quorum with the data of an earlier member of this instance', async () => {
    // This instance joined again as a2. Its disk was put back, and so was that of b: both would be a quorum of a, b and
    // c.
    progress = { memberId: 'a2', clusterId: 'c1', term: 3, commit: 420 };
    healthy = ['b'];
    expect(await guard.decide(command, boot)).toEqual({ hold: expect.stringContaining('the data of member a') });
  });

  test('starts as a new member of the same instance, also if it ended before its first progress was noted', async () => {
    disk = { member: false, ran: false };
    expect(await guard.decide(command, boot)).toEqual(command);
    disk = { member: true, ran: true };
    end = { memberId: 'a2', clusterId: 'c1', term: 3, lastTerm: 3, lastIndex: 7 };
    healthy = ['b'];
    expect(await guard.decide(command, boot)).toEqual(started);
  });

  test('does not start as a member that the cluster no longer lists, for any last output', async () => {
    listed = ['b', 'c', 'd'];
    expect(await guard.decide(command, boot)).toEqual({ giveUp: 'removed' });
    expect(await guard.decide(command, { ...boot, lastOutput: 'signal: killed' })).toEqual({ giveUp: 'removed' });
    healthy = ['b'];
    expect(await guard.decide(command, boot)).toEqual(started);
  });

  test('that fails at each start gets new data once; then its data is kept', async () => {
    expect(await guard.decide(command, { ...failed, failures: 7 })).toEqual(started);
    expect(await guard.decide(command, failed)).toEqual({ giveUp: 'failing' });
    expect(replaced).toMatchObject({ memberId: 'a' });

    // It joined again under a new id, and also fails with new data.
    listed = ['a2', 'b', 'c'];
    progress = { memberId: 'a2', clusterId: 'c1', term: 3, commit: 505 };
    end = { memberId: 'a2', clusterId: 'c1', term: 3, lastTerm: 3, lastIndex: 510 };
    expect(await guard.decide(command, failed)).toEqual(started);
    expect(guard.plan).toMatch(/^its data is not replaced: .*etcd fails with the new data too/);
  });

  test('that wrote nothing joins again after 8 failures; one whose data is gone never starts empty', async () => {
    disk = { member: false, ran: false };
    expect(await guard.decide(command, { ...failed, failures: 7 })).toEqual(command);
    expect(await guard.decide(command, failed)).toEqual({ giveUp: 'notJoined' });
    expect(await guard.decide(command, { ...boot, lastOutput: 'member count is unequal' })).toEqual({
      giveUp: 'notJoined',
    });
    disk = { member: false, ran: true };
    expect(await guard.decide(command, boot)).toEqual({ giveUp: 'wiped' });
  });
});

/** How the agent of a terminated instance leaves: as the only member, with other members, or with the whole stack. */
import { describe, expect, test } from '@jest/globals';
import type { LogEndRecord, StoredMemberData } from '#model/record/recoveryRecord.ts';
import { leaveWhenTerminated } from '../../../../agent/duties/membership/leave.ts';
import type { LeavingContext } from '../../../../agent/duties/runtime/context.ts';
import { markersOnRoot } from '../../../../agent/host/markers.ts';
import { newFolder } from '../../../folders.ts';
import type { Partly } from '../../../partly.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';
import { boundedEnter } from '../trace.ts';

const noLeader = { leaderId: null, readAndWrite: { ok: false, error: 'timed out' } };

const names = ['i-1', 'i-2', 'i-3'];
const state = {
  members: names.map((name) => knownMember(name)),
  peers: names.map((address) => ({ address, version: '3.5.36', healthy: true })),
  instances: names.map((address) => ({ address })),
  regions: [{ region: 'r', wanted: 3 }],
  group: { desiredCapacity: 3 },
  leaderId: 'id-i-2',
  version: '3.5.36',
  sinceChangeMs: 60_000,
};
const silent = { state: null, reason: 'no member answers' };
const last = { ...silent, unwanted: true, last: true };

/** Members whose agents note that they are leaving. */
let leavers: readonly string[] = names;
const record = {
  settings: async () => ({ groupName: 'g', regions: [] }),
  dormant: async () => null,
  bootstrap: async () => ({ createdAt: 'then' }),
  audit: async () => {},
  noteLeaving: async () => true,
  readLog: async () => null as LogEndRecord | null,
  isLeaving: async (name: string) => leavers.includes(name),
};

/** Instances that were terminated through EC2. */
let ended: readonly string[] = [];

/** @returns the actions of the agent of i-1, in order */
async function leave(more: Partly<LeavingContext>, done: string[] = []): Promise<readonly string[]> {
  const note =
    <Result = undefined>(what: string, result?: Result) =>
    async () => {
      done.push(what);
      return result as Result;
    };
  const context = contextWith({
    identity: { instanceId: 'i-1', address: 'i-1' },
    metadata: { targetLifecycleState: async () => 'Terminated' },
    disk: { hasMember: () => true, registration: () => null, claim: () => 'claim' },
    record,
    turns: freeTurns(),
    readClusterView: note('look', silent),
    supervisor: { stop: note('stop etcd'), crashLooping: false, keepsFailing: false, whyNotStarted: null },
    instances: {
      group: async () => ({
        instances: ended.map((instanceId) => ({ instanceId, lifecycleState: 'Terminating:Wait' })),
      }),
      withTag: async () => ended.map((instanceId) => ({ instanceId, state: 'terminated' })),
      renewLifecycleAction: async () => {},
      completeLifecycleAction: (_group: string, _hook: string, id: string) =>
        note(id === 'i-1' ? 'let go' : `let ${id} go`)(),
    },
    others: async () => ({ others: [{ name: 'i-2', state: 'running', gone: false, log: null }], silentRegions: [] }),
    isDeleted: async () => false,
    observe: async () => ({ status: { ...noLeader, members: null } }),
    backups: { makeLastBackup: note('back up') },
    dormancy: { isStored: () => false, store: note('store', 'stored' as const) },
    layout: { state: newFolder(), dataDir: newFolder() },
    storeCopy: note('copy', 'backups/copy'),
    etcd: { membership: () => ({ remove: note('remove') }) },
    enter: boundedEnter(),
    // The heartbeat of the lifecycle hook never wakes.
    clock: {
      sleep: (ms: number) => new Promise((resolve) => ms < 60_000 && setImmediate(resolve)),
      monotonicMs: () => 0,
    },
    ...more,
    // leaveSteps.test.ts has the member that stops before its removal.
    notes: {
      voters: () => null,
      hasStoppedToLeave: () => true,
      ...more.notes,
    },
  });
  await leaveWhenTerminated(context, null);
  return done;
}

/** @returns the actions of an agent that still waits after three steps */
async function waiting(more: Partly<LeavingContext>): Promise<readonly string[]> {
  const done: string[] = [];
  let steps = 0;
  const sleep = async (ms: number) => {
    // The heartbeat of the lifecycle hook runs in parallel.
    if (ms >= 60_000) await new Promise(() => {});
    if (++steps > 3) throw new Error('it waits');
  };
  await expect(leave({ ...more, clock: { sleep, monotonicMs: () => 0 } }, done)).rejects.toThrow('it waits');
  return done;
}

test('the agent does not remove a member once its turn has expired', async () => {
  let checks = 0;
  const check = () => {
    checks++;
    throw new Error('the turn has expired');
  };
  expect(await waiting({ readClusterView: async () => ({ state }), turns: freeTurns({ check }) })).toEqual([]);
  expect(checks).toBeGreaterThan(0);
});

test('the second of two voters stays until the learner in the third place is promoted', async () => {
  function withThirdMember(isLearner: boolean) {
    const members = names.map((name) => knownMember(name, { region: 'r', isLearner: isLearner && name === 'i-3' }));
    return {
      identity: { instanceId: 'i-1', address: 'i-1', region: 'r', homeRegion: 'r' },
      readClusterView: async () => ({ state: { ...state, members } }),
    };
  }
  expect(await waiting(withThirdMember(true))).toEqual([]);
  expect(await leave(withThirdMember(false))).toContain('remove');
});

test('a removed member does not store its data, even if no other member responds any longer', async () => {
  const done: string[] = [];
  const readClusterView = async () => (done.length === 0 ? { state } : last);
  expect(await leave({ readClusterView }, done)).toEqual(['remove', 'stop etcd', 'let go']);
});

describe('when the stack is deleted', () => {
  const isDeleted = async () => true;
  const off = async () => ({ state: { ...state, regions: [{ region: 'r', wanted: 0 }] } });

  test('a member leaves after the last backup, and not without it', async () => {
    expect(await leave({ isDeleted, readClusterView: off })).toEqual(['back up', 'remove', 'stop etcd', 'let go']);
    const backups = { makeLastBackup: () => Promise.reject(new Error('S3 does not answer')) };
    expect(await waiting({ isDeleted, readClusterView: off, backups })).toEqual([]);
  });

  test('a member without a quorum stays until it is the last one, and then stores its data', async () => {
    expect(await waiting({ isDeleted, readClusterView: async () => silent })).toEqual([]);
    expect(await leave({ isDeleted, readClusterView: async () => last })).toEqual(['store', 'stop etcd', 'let go']);
  });

  test('a cluster that was never created leaves at once, without a backup that would keep its bucket', async () => {
    const neverCreated = { ...record, bootstrap: async () => ({}) };
    expect(await leave({ isDeleted, readClusterView: off, record: neverCreated })).toEqual(['stop etcd', 'let go']);
  });
});

test('an instance that leaves also completes the lifecycle hook of terminated ones, since no other agent may be left', async () => {
  ended = ['i-2'];
  expect(await leave({ readClusterView: async () => last })).toEqual(['store', 'stop etcd', 'let i-2 go', 'let go']);
  ended = [];
});

test('when the stack is deleted, members leave one by one if others continue that this cluster did not start', async () => {
  const members = [...state.members, ...['old-1', 'old-2'].map((name) => knownMember(name, { foreign: true }))];
  const mixed = { ...state, clusterId: 'c', members, regions: [{ region: 'r', wanted: 0 }] };
  const done = await leave({ isDeleted: async () => true, readClusterView: async () => ({ state: mixed }) });
  expect(done).toEqual(['back up', 'remove', 'stop etcd', 'let go']);
});

test('with capacity 0, a member stays if the agents of all others hang, since they would not store the data', async () => {
  const off = { ...state, regions: [{ region: 'r', wanted: 0 }] };
  const readClusterView = async () => ({ state: off });
  leavers = ['i-1'];
  expect(await waiting({ readClusterView })).toEqual([]);
  leavers = ['i-1', 'i-3'];
  expect(await leave({ readClusterView })).toEqual(['remove', 'stop etcd', 'let go']);
  leavers = names;
});

test('without a quorum, the last instance of a group with capacity 0 stores its data', async () => {
  expect(await leave({ readClusterView: async () => last })).toEqual(['store', 'stop etcd', 'let go']);
});

describe('with capacity 0 and members that this cluster did not start, the last instance', () => {
  const listed = ['i-1', 'old-1', 'old-2'].map((name) => ({ name, isLearner: false }));
  const isForeign = { state: null, gone: false, log: null };
  const outside = {
    observe: async () => ({ status: { ...noLeader, members: null }, member: { members: listed } }),
    others: async (voters: readonly string[]) => ({
      others: voters.slice(1).map((name) => ({ name, ...isForeign })),
      silentRegions: [],
    }),
  };

  test('backs up, and notes where the cluster continues', async () => {
    const done: string[] = [];
    const turns = freeTurns();
    const take: typeof turns.take = (purpose, work, notes) => {
      done.push(JSON.stringify(notes));
      return turns.take(purpose, work);
    };
    const alone = {
      ...state,
      clusterId: 'c',
      leaderId: 'id-old-1',
      regions: [{ region: 'r', wanted: 0 }],
      members: [knownMember('i-1'), knownMember('old-1', { foreign: true })],
      peers: ['i-1', 'old-1'].map((address) => ({ address, version: '3.5.36', healthy: true })),
    };
    await leave({ readClusterView: async () => ({ state: alone }), turns: { ...turns, take } }, done);
    const notes = '{"outside":{"clusterId":"c","names":["old-1"],"addresses":["old-1"]}}';
    expect(done).toEqual(['back up', notes, 'remove', 'stop etcd', 'let go']);
  });

  test('also backs up if it cannot leave, because the quorum needs it', async () => {
    const foreign = knownMember('old-1', { foreign: true, healthy: false });
    const members = [knownMember('i-1'), knownMember('i-2'), foreign];
    const blocked = { ...state, members, regions: [{ region: 'r', wanted: 0 }] };
    const done: string[] = [];
    const makeLastBackup = async () => void done.push('back up');
    await waiting({ readClusterView: async () => ({ state: blocked }), backups: { makeLastBackup } });
    expect(done).toEqual(['back up']);
  });

  test('does not store its data while they may have a quorum, and newer data', async () => {
    expect(await waiting({ readClusterView: async () => last, ...outside })).toEqual([]);
    listed.pop();
    expect(await leave({ readClusterView: async () => last, ...outside })).toEqual(['store', 'stop etcd', 'let go']);
  });
});

describe('an instance that is terminated while its quorum is lost', () => {
  const member = (name: string, gone: boolean) => ({ name, state: null, gone, log: null });
  const observed = (members: readonly string[] | null, leaderId: string | null = null) => ({
    observe: async () => ({
      status: { ...(leaderId === null ? noLeader : { leaderId, readAndWrite: { ok: true } }), members },
    }),
  });
  const othersAre = (...gone: readonly boolean[]) => ({
    others: async () => ({ others: gone.map((one, at) => member(`i-${at + 2}`, one)), silentRegions: [] }),
  });
  const silentRegions = ['eu-central-1'];

  test('stores its data if EC2 reports all other members as terminated', async () => {
    const done = await leave({ ...observed(names), ...othersAre(true, true) });
    expect(done).toEqual(['look', 'store', 'stop etcd', 'let go']);
  });

  test('knows that clients may have seen newer writes', async () => {
    const asked: boolean[] = [];
    const store = async (_: unknown, hasQuorum: boolean) => {
      asked.push(hasQuorum);
      return 'stored' as const;
    };
    await leave({ ...observed(names), ...othersAre(true, true), dormancy: { isStored: () => false, store } });
    expect(asked).toEqual([false]);
  });

  test('leaves a copy if the archive has newer writes, so that the cluster does not start without them', async () => {
    const dormancy = { isStored: () => false, store: async () => 'behind' as const };
    const done = await leave({ ...observed(names), ...othersAre(true, true), dormancy });
    expect(done).toEqual(['look', 'copy', 'stop etcd', 'let go']);
  });

  test('stores its data if it was the only member, and its etcd fails at each start', async () => {
    const failing = { stop: async () => {}, crashLooping: true, keepsFailing: false, whyNotStarted: null };
    const only = { ...observed(null), others: async () => ({ others: [], silentRegions: [] }) };
    const notes = { voters: () => ['i-1'] };
    expect(await leave({ ...only, notes, supervisor: failing })).toEqual(['look', 'store', 'let go']);
  });

  describe('and all others leave too', () => {
    const end = (lastIndex: number) => partly<LogEndRecord>({ lastTerm: 2, lastIndex });
    const both = (theirs: number) => ({
      ...observed(['i-1', 'i-2', 'i-3']),
      record: { ...record, readLog: async () => end(7) },
      others: async () => ({
        others: [{ ...member('i-2', false), log: end(theirs) }, member('i-3', true)],
        silentRegions: [],
      }),
    });

    test('waits if the log of another one reaches further', async () => {
      expect(await waiting(both(8))).not.toContain('store');
    });

    test('waits for a foreign voter that it knew before its etcd failed', async () => {
      const knownTo = (names: readonly string[]) => names.filter((name) => name !== 'i-1');
      const down = {
        ...both(6),
        ...observed(null),
        notes: { voters: () => ['i-1', 'i-2', 'old-1'] },
        record: { ...record, readLog: async () => end(7), isLeaving: async (name: string) => name === 'i-2' },
        others: async (names: readonly string[]) => ({
          others: knownTo([...new Set([...names, 'i-2'])]).map((name) => ({ ...member(name, false), log: end(6) })),
          silentRegions: [],
        }),
      };
      expect(await waiting(down)).not.toContain('store');
    });

    test.each([7, 6])('stores its data first if its own log reaches as far (%i)', async (theirs) => {
      expect(await leave(both(theirs))).toEqual(['look', 'store', 'stop etcd', 'let go']);
    });
  });

  test.each<[string, Partly<LeavingContext>]>([
    ['another member may hold newer writes', { ...observed([...names, 'i-4']), ...othersAre(true, true, false) }],
    ['its etcd is a learner, or does not answer', { ...observed(null), ...othersAre(true, true) }],
    ['a member leads', { ...observed(names, 'a1'), ...othersAre(true, true) }],
    ['it was the only member, whose successor has not joined', { ...observed(['i-1']), ...othersAre(true, true) }],
    ['a region does not answer', { ...observed(names), others: async () => ({ others: [], silentRegions }) }],
  ])('waits if %s', async (_, situation) => {
    expect(await waiting(situation)).not.toContain('store');
  });
});

test('an agent whose data is already stored only updates the record', async () => {
  const done: string[] = [];
  const dormancy = {
    isStored: () => true,
    store: () => Promise.resolve(done.push('store')).then(() => 'stored' as const),
  };
  expect(await leave({ dormancy }, done)).toEqual(['store', 'stop etcd', 'let go']);
});

test('data that RecoverCluster has stored is not stored again', async () => {
  const layout = { state: newFolder() };
  markersOnRoot(layout.state).recovery.write({ token: 4, data: {} as StoredMemberData });
  const readLock = async () => ({ token: 4, holder: 'RecoverCluster' });
  expect(await leave({ layout, record: { ...record, lock: readLock } })).toEqual(['stop etcd', 'let go']);
});

test('data that another member has superseded is not stored', async () => {
  const stored = { data: { member: 'i-2' }, claim: { instanceId: 'i-3' } };
  const superseded = { ...record, dormant: async () => stored };
  expect(await leave({ record: superseded, readClusterView: async () => last })).toEqual(['stop etcd', 'let go']);
});

test('the second of two voters waits for the promotion of a learner', async () => {
  const members = [knownMember('i-1'), knownMember('i-2'), knownMember('i-3', { isLearner: true })];
  expect(await waiting({ readClusterView: async () => ({ state: { ...state, members } }) })).toEqual([]);
});

/** Agents with their real supervisors and one record, around an etcd that accepts or refuses flags. */

import fs, { mkdirSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { beforeEach, describe, expect, test } from '@jest/globals';
import { hasCheckpoints } from '#model/process/flags.ts';
import type { FlagState, FlagsRecord } from '#model/process/flagTrial.ts';
import type { AdoptionPhase } from '#model/record/adoption.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import { createSupervisor, type StartCause } from '../../../../agent/duties/runtime/supervise.ts';
import type { Observation } from '../../../../agent/duties/runtime/view/observe.ts';
import { createTuning } from '../../../../agent/duties/settings/tuning.ts';
import type { EtcdCommand, EtcdExitReport, EtcdProcess } from '../../../../agent/host/etcdProcess.ts';
import { writeDurably } from '../../../../agent/host/files.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { replace } from '../../../fakes/builtins.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

const [good, other, bad] = ['max-txn-ops=500', 'max-txn-ops=600', 'max-concurrent-streams=99999999999'];
const message = 'invalid value "99999999999" for flag -max-concurrent-streams: value out of range';
const usage = `${message}\nUsage:\n\n  etcd [flags]\n`;

let wanted: string[];
let moreSettings: object;
let item: FlagsRecord | null;
let adoption: { phase: AdoptionPhase } | null;
let nowMs: number;
let clusterVersion: string | null;
let agents: Agent[];
/** What etcd does with the bad flag: exits with this output, is killed, or runs without being healthy. */
let reaction: string | 'SIGKILL' | 'hangs';
beforeEach(() => {
  [wanted, item, nowMs, clusterVersion, agents, reaction] = [[], null, 0, '3.5.0', [], usage];
  [moreSettings, adoption] = [{}, null];
  // A read in a thread would end at any time, and so change the order of the agents.
  replace(fs.promises, 'statfs', () => Promise.reject(new Error('no data volume')));
});

const record = {
  settings: async () => ({ quotaMiB: 64, compactionHours: 0, regions: [], flags: wanted, ...moreSettings }),
  timing: async () => null,
  flags: async () => item,
  adoption: async () => adoption,
  async replaceFlags(before: FlagsRecord | null, after: FlagState) {
    if (before?.token !== item?.token) return false;
    item = { ...after, cluster: 'etcd', item: 'flags', token: (item?.token ?? 0) + 1 };
    return true;
  },
  audit: async () => {},
};

type Agent = Awaited<ReturnType<typeof startAgent>>;
interface Start {
  readonly version?: string;
  readonly state?: string;
  readonly peers?: string;
  /** An agent of release 1.0 has started the etcd that runs. */
  readonly runs?: true;
}

async function startAgent(name: string, { version = '3.5.36', state = 'existing', peers = 'a,b', runs }: Start = {}) {
  const layout = layoutBelow(newFolder());
  mkdirSync(layout.state, { recursive: true });
  const commandFor = (binary: string): EtcdCommand => ({
    binary,
    arguments: [`--initial-cluster=${peers}`, `--initial-cluster-state=${state}`],
    dataDir: '/d',
  });
  const old = { ...commandFor(version), arguments: ['--quota-backend-bytes=67108864'] };
  if (runs) writeDurably(`${layout.state}/started-with.json`, JSON.stringify(old));
  const starts: (readonly string[])[] = [];
  const causes: StartCause[] = [];
  let [pid, output] = [runs ? 99 : (null as number | null), ''];
  let onExit = (_: EtcdExitReport) => {};
  const exit = (how: string, lastOutput = '') => {
    [pid, output] = [null, lastOutput];
    onExit({ startedAtMs: nowMs, exitedAtMs: nowMs, how });
  };
  const has = (flag: string) => starts.at(-1)?.includes(`--${flag}`) === true;
  const etcd: EtcdProcess = {
    pid: () => pid,
    adopt: async () => pid !== null,
    async start(command) {
      pid = starts.push(command.arguments);
      if (has(bad) && reaction !== 'hangs')
        void setImmediate().then(() => (reaction === 'SIGKILL' ? exit(reaction) : exit('exit 2', reaction)));
    },
    stop: async () => exit('SIGTERM'),
    lastOutput: async () => output,
    onExit(listener) {
      onExit = listener;
    },
  };
  const clock = { monotonicMs: () => nowMs, epochMs: () => nowMs, sleep: async () => {} };
  const versionOf = ({ binary }: EtcdCommand) => binary;
  const reports = createReports();
  const readClusterView = async () => ({
    state:
      clusterVersion === null
        ? null
        : {
            peers: [{ address: '127.0.0.1:1', version, healthy: true, clusterVersion }],
            members: [],
          },
  });
  const context = contextWith({ identity: { instanceId: name }, clock, layout, record, reports, readClusterView });
  const tuning = createTuning(context, versionOf);
  const supervisor = createSupervisor(context, {
    versionOf,
    etcd,
    state: null,
    isOfFlags: tuning.explainsExit,
    async beforeStart(command, cause) {
      causes.push(cause);
      return tuning.applied(command);
    },
  });
  await tuning.refresh();
  await supervisor.keepRunning(commandFor(version));
  const agent = {
    name,
    starts,
    causes,
    has,
    exit,
    isTrying: tuning.isTrying,
    problems: () => reports.all().map(({ text }) => text),
    upgrade: (to: string) => supervisor.restart('settings', () => commandFor(to)),
    async round(leads: boolean, members: readonly string[]) {
      const readAndWrite = pid === null || has(bad) ? { ok: false, error: 'timed out' } : { ok: true };
      const status = { readAndWrite, leaderId: '1', members, clusterVersion, serverVersion: supervisor.version };
      await tuning.refresh();
      await tuning.review(partly<Observation>({ pid, status, member: { isLeader: leads } }), () =>
        supervisor.restart('settings'),
      );
      if (tuning.isPending()) await tuning.whileTrying(() => supervisor.restart('settings'));
    },
  };
  return agent;
}

async function cluster(size: number, start: Start = {}): Promise<[Agent, Agent, Agent]> {
  for (let index = 0; index < size; index++) agents.push(await startAgent(`i-${index}`, start));
  return agents as [Agent, Agent, Agent];
}

/** All agents run their duty at the same time, every 5 s. The first one leads. */
async function pass(seconds: number): Promise<void> {
  for (const endMs = nowMs + seconds * 1_000; nowMs < endMs; nowMs += 5_000) {
    const names = agents.map(({ name }) => name);
    await Promise.all(agents.map((agent, index) => agent.round(index === 0, names)));
    for (let turn = 0; turn < 3; turn++) await setImmediate();
  }
}

const startsWith = (flag: string) =>
  agents.map(({ starts }) => starts.filter((one) => one.includes(`--${flag}`)).length);

describe('new flags', () => {
  test('are tried by one follower, and all other starts have the proven ones until it has stayed healthy', async () => {
    wanted = [good];
    const [leader, first, second] = await cluster(3, { state: 'new' });
    await pass(20);
    expect([item?.proven, agents.map(({ starts }) => starts.length)]).toEqual([[good], [1, 1, 1]]);

    wanted = [other];
    await pass(10);
    second.exit('SIGKILL');
    const joiner = await startAgent('i-3');
    await setImmediate();
    expect([leader, first, second, joiner].map(({ has }) => has(good))).toEqual([true, false, true, true]);
    expect([item?.proven, second.starts.length]).toEqual([[good], 2]);
    await pass(20);
    expect([item?.proven, item?.trial, startsWith(other)]).toEqual([[other], undefined, [1, 1, 1]]);

    wanted = [];
    await pass(30);
    expect([item?.proven, agents.some(({ has }) => has(other))]).toEqual([[], false]);
  });

  test.each([
    ['refuses them', 3, usage, message],
    ['refuses them on the only member', 1, usage, message],
    ['reports damaged data with them', 3, 'panic: failed to open database', 'failed to open database'],
    ['is not healthy with them', 3, 'hangs', 'not healthy within 60 s: timed out'],
  ])('are tried once if etcd %s, and that counts as no failure', async (_, size, what, said) => {
    item = { cluster: 'etcd', item: 'flags', token: 1, proven: [good] };
    [wanted, reaction] = [[good], what];
    await cluster(size);
    wanted = [bad, good];
    await pass(600);
    expect(startsWith(bad)).toEqual(size === 1 ? [1] : [0, 1, 0]);
    for (const { has, problems, causes } of agents) {
      expect([has(good), has(bad), problems()]).toEqual([true, false, [expect.stringContaining(said)]]);
      expect(causes.filter(({ failures, lastOutput }) => failures > 0 || lastOutput !== '')).toEqual([]);
    }

    wanted = [other];
    await pass(30);
    for (const { has, problems } of agents) expect([has(other), problems()]).toEqual([true, []]);
  });

  test('are on trial in all first members until they are proven, and later in one member', async () => {
    const listTrying = () => agents.map(({ isTrying }) => isTrying());
    wanted = [good];
    await cluster(3, { state: 'new' });
    expect(listTrying()).toEqual([true, true, true]);
    await pass(20);
    expect(listTrying()).toEqual([false, false, false]);

    wanted = [other];
    await pass(10);
    expect(listTrying()).toEqual([false, true, false]);
  });

  test('are given up if etcd is killed in each of three trials', async () => {
    const [leader] = await cluster(3);
    [wanted, reaction] = [[bad], 'SIGKILL'];
    await pass(600);
    expect([startsWith(bad), leader.problems()]).toEqual([[0, 3, 0], [expect.stringContaining('interrupted')]]);
  });

  test('are not blamed if etcd also fails without them', async () => {
    const [, first] = await cluster(3);
    wanted = [good];
    await pass(5);
    for (let run = 0; run < 2; run++) {
      first.exit('exit 1', 'bind: address already in use');
      await setImmediate();
    }
    expect(first.causes.at(-1)?.failures).toBe(1);
    await pass(30);
    expect(item).toMatchObject({ proven: [good] });
  });

  test('are tried by another member if the first one is gone, and by the leader if no other tries', async () => {
    const [leader] = await cluster(3);
    wanted = [good];
    await pass(5);
    agents.splice(1, 1);
    await pass(25);
    expect(item?.proven).toEqual([good]);
    wanted = [other];
    for (let round = 0; round < 12; round++, nowMs += 5_000) await leader.round(true, ['i-0', 'old']);
    expect(item?.proven).toEqual([other]);
  });

  test('are tried again only by a newer release, or after they were removed', async () => {
    const [, , last] = await cluster(3);
    wanted = [bad];
    await pass(60);
    await last.upgrade('3.6.17');
    await pass(600);
    expect(startsWith(bad)).toEqual([0, 1, 1]);
    for (wanted of [[], [bad]]) await pass(60);
    expect(startsWith(bad)[1]).toBe(2);
  });

  test('are not tried by a release that lacks one', async () => {
    const [leader] = await cluster(3, { version: '3.3.27' });
    wanted = ['log-level=warn', good];
    await pass(60);
    expect([item, startsWith(good)]).toEqual([null, [0, 0, 0]]);
    expect(leader.problems()).toEqual([expect.stringContaining('logLevel needs etcd 3.4.0')]);
  });
});

test('a new cluster starts without flags that etcd refuses', async () => {
  wanted = [bad];
  await cluster(3, { state: 'new' });
  await pass(600);
  expect([item?.proven, item?.refused?.why, startsWith(bad)]).toEqual([[], message, [1, 1, 1]]);
  expect(agents.map(({ starts }) => starts.length)).toEqual([2, 2, 2]);
});

describe('the members that join an old cluster', () => {
  beforeEach(() => {
    moreSettings = { adopt: { endpoints: ['http://10.0.1.5:2379'] } };
  });

  test('have the flags from their first start', async () => {
    wanted = [good];
    await cluster(3);
    await pass(60);
    expect([item?.proven, startsWith(good)]).toEqual([[good], [1, 1, 1]]);
    expect(agents.map(({ starts }) => starts.length)).toEqual([1, 1, 1]);
  });

  test('start without flags that etcd has refused on the first one', async () => {
    wanted = [bad];
    for (const name of ['i-0', 'i-1', 'i-2']) {
      agents.push(await startAgent(name));
      await pass(20);
    }
    expect([item?.refused?.why, startsWith(bad)]).toEqual([message, [1, 0, 0]]);
    expect(agents.map(({ has }) => has(bad))).toEqual([false, false, false]);
  });

  test('try later flags one at a time', async () => {
    const [, , last] = await cluster(3);
    wanted = [good];
    await pass(5);
    last.exit('SIGKILL');
    await setImmediate();
    expect(startsWith(good)).toEqual([0, 1, 0]);
  });
});

test('a release that refuses the proven flags starts without them', async () => {
  [wanted, item] = [[bad], { cluster: 'etcd', item: 'flags', token: 1, proven: [bad] }];
  const [only] = await cluster(1);
  await pass(600);
  expect([only.starts.length, only.has(bad), only.problems()]).toEqual([2, false, [expect.stringContaining(message)]]);
});

describe('lease checkpoints', () => {
  const areOn = ({ starts }: Agent) => hasCheckpoints(starts.at(-1) ?? []);

  test.each<[string, Start, string | null, boolean]>([
    ['a new cluster', { state: 'new' }, null, true],
    ['a new cluster of 3.4', { state: 'new', version: '3.4.15' }, null, false],
    ['the first member of a recovery', { peers: 'a' }, null, true],
    ['a member that joins', {}, '3.5.0', true],
    ['a member that joins older ones', {}, '3.4.0', false],
    ['a member that does not know the cluster version', {}, null, false],
  ])('of %s', async (_, start, reported, expected) => {
    clusterVersion = reported;
    expect(areOn(await startAgent('i-0', start))).toBe(expected);
  });

  test('stay off while an upgrade to 3.5 can be rolled back, and begin with one restart after it', async () => {
    clusterVersion = '3.4.0';
    const [only] = await cluster(1, { version: '3.4.15', peers: 'a' });
    await only.upgrade('3.5.36');
    await pass(60);
    expect([only.starts.length, areOn(only)]).toEqual([2, false]);
    clusterVersion = '3.5.0';
    await pass(60);
    expect([only.starts.length, areOn(only)]).toEqual([3, true]);
  });

  test('stay off in the next upgrade of a member that has returned to 3.4', async () => {
    const [only] = await cluster(1, { peers: 'a' });
    expect(areOn(only)).toBe(true);
    clusterVersion = null;
    await only.upgrade('3.4.15');
    await only.upgrade('3.5.36');
    expect(areOn(only)).toBe(false);
  });

  test('reach a member that has run without them', async () => {
    const [only] = await cluster(1, { runs: true });
    await pass(60);
    expect([only.starts.length, areOn(only), item]).toEqual([1, true, null]);
  });

  test('stay off while an adoption can return to the old members, and begin with one restart after it', async () => {
    [moreSettings, adoption] = [{ adopt: { endpoints: ['http://10.0.1.5:2379'] } }, { phase: 'serving' }];
    const [only] = await cluster(1);
    await pass(60);
    expect([only.starts.length, areOn(only)]).toEqual([1, false]);
    adoption = { phase: 'adopted' };
    await pass(60);
    expect([only.starts.length, areOn(only)]).toEqual([2, true]);
  });
});

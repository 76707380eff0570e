/** An invariant that never fires would make every schedule pass. */
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { partly } from '../../../partly.ts';
import { clientsCanWrite, votersKept } from './invariants.ts';
import type { Scene, Success } from './scene.ts';

beforeEach(() => void jest.useFakeTimers({ now: 1_000_000 }));
afterEach(() => void jest.useRealTimers());

/** A cluster that has served until now. */
function watched() {
  const state = { commits: true, hasAlarm: false };
  const violations: string[] = [];
  const etcd = { leader: { isPrivate: false }, commits: () => state.commits };
  const scene = partly<Scene>({
    struckAtMs: 0,
    successes: new Set<Success>(),
    watch: { violated: (text: string) => void violations.push(text) },
    serving: { world: { etcd }, api: { hasAlarm: () => state.hasAlarm } },
  });
  const check = clientsCanWrite(scene);
  function pass(ms: number) {
    jest.advanceTimersByTime(ms);
    check();
  }
  /** Lets an execution succeed. `during` happens after its start. */
  function succeed(machine: string, during = () => {}) {
    const startedAtMs = Date.now();
    pass(1_000);
    during();
    scene.successes.add({ machine, isDryRun: false, startedAtMs, seenAtMs: Date.now() });
  }
  pass(1_000);
  return { state, scene, violations, pass, succeed };
}

test('an execution that stops the writes and succeeds is a violation', () => {
  const { state, violations, pass, succeed } = watched();
  succeed('RollingUpgrade', () => Object.assign(state, { commits: false }));
  pass(10_000);
  expect(violations).toEqual([expect.stringContaining('RollingUpgrade has succeeded')]);
});

test('an election after an execution is none', () => {
  const { state, violations, pass, succeed } = watched();
  succeed('RollingUpgrade', () => Object.assign(state, { commits: false }));
  pass(2_000);
  state.commits = true;
  pass(10_000);
  expect(violations).toEqual([]);
});

test.each([
  ['RecoverCluster', 1],
  ['TestRestore', 0],
])('%s that succeeds although an earlier fault still stops the writes has %i violations', (machine, count) => {
  const { state, scene, violations, pass, succeed } = watched();
  [state.commits, scene.struckAtMs] = [false, Date.now()];
  pass(1_000);
  succeed(machine);
  pass(10_000);
  expect(violations).toHaveLength(count);
});

test('a fault during a recovery excuses it', () => {
  const { state, scene, violations, pass, succeed } = watched();
  state.commits = false;
  succeed('RecoverCluster', () => Object.assign(scene, { struckAtMs: Date.now() }));
  pass(10_000);
  expect(violations).toEqual([]);
});

test('a filled quota is one violation, also without an execution', () => {
  const { state, violations, pass } = watched();
  state.hasAlarm = true;
  for (const ms of [100, 100]) pass(ms);
  expect(violations).toEqual([expect.stringContaining('quota')]);
});

test.each([
  ['for a learner', ['voter voter learner', 'voter learner'], 3, 1],
  ['after the promotion', ['voter voter learner', 'voter voter voter', 'voter voter'], 3, 0],
  ['while the cluster shrinks', ['voter voter learner', 'voter learner'], 0, 0],
])('a voter that leaves %s', async (_, memberships, DesiredCapacity, violations) => {
  const violated = jest.fn();
  let roles = '';
  const members = () => roles.split(' ').map((role) => ({ learner: role === 'learner' }));
  const scene = partly<Scene>({ watch: { violated }, serving: { world: { etcd: { members } } } });
  const check = votersKept(scene, async () => partly({ DesiredCapacity }));
  for (roles of memberships) check();
  await jest.advanceTimersByTimeAsync(0);
  expect(violated).toHaveBeenCalledTimes(violations);
});

/**
 * Runs etcd as its own systemd unit, so that a restart or update of the agent never restarts etcd. The agent restarts
 * etcd itself (`Restart=no`), since only the agent can tell a crash from a requested restart. It watches the process
 * through /proc, and calls systemd only when that is gone.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type EtcdExitReport, type EtcdProcess, limitOutput, outputLimit } from './etcdProcess.ts';
import { unitText } from './etcdUnit.ts';
import { readIfThere } from './files.ts';
import { readStartTime, whenGone } from './processes.ts';

/** Longer than a stop: SIGTERM and SIGKILL have the unit's TimeoutStopSec each. */
const callTimeoutMs = 150_000;
const askAgainMs = 1_000;

export interface UnitPlace {
  readonly unitFile?: string;
  /** See `unitText`. */
  readonly permit?: string;
  /** Search path for `systemctl`, `journalctl` and `chown`. */
  readonly path?: string;
}

export function systemdUnit(place: UnitPlace = {}): EtcdProcess {
  const { unitFile = '/etc/systemd/system/etcd.service', permit = '/run/etcd-agent/etcd-may-start' } = place;
  const unit = basename(unitFile);
  const env = { ...process.env, PATH: place.path ?? process.env.PATH };
  const run = (command: string, ...args: string[]) =>
    promisify(execFile)(command, args, { env, timeout: callTimeoutMs, maxBuffer: 32 * outputLimit.bytes });
  const show = async () => parseUnitState((await run('systemctl', 'show', unit, `--property=${properties}`)).stdout);
  const listeners: ((exit: EtcdExitReport) => void)[] = [];
  let current: number | null = null;
  /** The last run, which systemd can forget after a clean exit. null: an earlier agent started it. */
  let last: Pick<UnitState, 'invocation' | 'pid'> | null = null;

  function watch(state: UnitState, startedAtMs: number): void {
    current = state.pid;
    last = state;
    const lastSize = whenGone(state.pid, readStartTime(state.pid), async () => {
      const exitedAtMs = performance.now();
      const { how, isOomKill } = await retryUntilAnswered(howItEnded);
      current = null;
      for (const listener of listeners)
        listener({ startedAtMs, exitedAtMs, how, isOomKill, residentBytes: lastSize() });
    });
  }

  async function howItEnded(): Promise<UnitState> {
    const state = await show();
    if (state.isDown) return state;
    // Waits until systemd has seen the exit. Also ends a run that an operator began with a unit of 1.0, which has no
    // condition: the agent must not examine the data of a running etcd.
    await run('systemctl', 'stop', unit);
    return show();
  }

  return {
    pid: () => current,
    onExit: (listener) => void listeners.push(listener),
    async stop(graceMs) {
      // The result is that of `stop`. If the kill fails, systemd kills etcd after the unit's TimeoutStopSec.
      const kill = () => run('systemctl', 'kill', '--signal=SIGKILL', unit).catch(() => undefined);
      const timer = setTimeout(kill, graceMs);
      try {
        await run('systemctl', 'stop', unit);
      } catch (error) {
        // 5: there is no unit before the first start.
        if ((error as { code?: unknown }).code !== 5) throw error;
      } finally {
        clearTimeout(timer);
      }
    },
    async lastOutput() {
      const { invocation, pid } = last ?? (await show());
      if (invocation === null) return '';
      // journald may not have read etcd's last lines yet. Without the sync, the read below can only lack these.
      await run('journalctl', '--sync').catch(() => undefined);
      // A selection by time would fail after the clock was set. Lines that journald reads after the exit can lack the
      // id of the run (systemd, issue 2913).
      const ofRun = [`_SYSTEMD_INVOCATION_ID=${invocation}`, '+', `_PID=${pid}`, 'SYSLOG_IDENTIFIER=etcd'];
      const options = ['--boot', '--output=cat', `--lines=${outputLimit.lines}`, '--no-pager'];
      return limitOutput((await run('journalctl', ...options, ...ofRun)).stdout);
    },
    async adopt() {
      // An agent that was killed during a start has left it.
      rmSync(permit, { force: true });
      const state = await show();
      if (state.pid === 0 || (state.isDown && !isInUnit(state.pid, unit))) return false;
      watch(state, performance.now());
      return true;
    },
    async start(command) {
      const text = unitText(command, permit);
      last = { invocation: null, pid: 0 };
      mkdirSync(command.dataDir, { recursive: true, mode: 0o700 });
      // Recursive, since the agent writes restored data as root. Does not follow links.
      await run('chown', '-hR', 'etcd:etcd', command.dataDir, ...(command.keys ?? []));
      // In place, which needs no space on a full root volume. After a power cut, the next start writes it again.
      if (readIfThere(unitFile) !== text) writeFileSync(unitFile, text);
      await run('systemctl', 'daemon-reload');
      const before = await show();
      const startedAtMs = performance.now();
      writeFileSync(permit, '');
      // Not `start`, which would keep an etcd that runs with other arguments.
      const failure = await run('systemctl', 'restart', unit).then(
        () => null,
        (error: Error) => error,
      );
      rmSync(permit, { force: true });
      const state = await retryUntilAnswered(show);
      // The job also fails if etcd itself exits at once.
      if (failure !== null && (state.invocation === before.invocation || state.isNotExecuted))
        throw new Error(`${failure.message.trim()}${state.isNotExecuted ? ` (${state.how})` : ''}`);
      watch(state, startedAtMs);
    },
  };
}

/** systemd gives up on a process that outlives its kill, as one does that waits for a stalled volume. */
function isInUnit(pid: number, unit: string): boolean {
  return readStartTime(pid) !== null && (readIfThere(`/proc/${pid}/cgroup`) ?? '').includes(`/${unit}\n`);
}

/** Retries until systemd answers. Until then, it is unknown whether etcd runs. */
async function retryUntilAnswered<Answer>(ask: () => Promise<Answer>): Promise<Answer> {
  for (;;)
    try {
      return await ask();
    } catch {
      await sleep(askAgainMs);
    }
}

interface UnitState {
  /** Whether the unit has no process, and systemd has seen the end of the last one. */
  readonly isDown: boolean;
  /** Of the last run; 0: unknown. */
  readonly pid: number;
  readonly how: string;
  /** Whether Linux has killed the last run for memory (systemd.service(5): OOMPolicy). */
  readonly isOomKill: boolean;
  /** Whether systemd failed before the program ran. That says nothing about etcd's data. */
  readonly isNotExecuted: boolean;
  /** systemd's id of the last run; null if it knows none. */
  readonly invocation: string | null;
}

const properties = 'ActiveState,ExecMainPID,ExecMainCode,ExecMainStatus,InvocationID,Result';

function parseUnitState(shown: string): UnitState {
  const value = (name: string) => new RegExp(`^${name}=(.*)$`, 'm').exec(shown)?.[1] ?? '';
  const [code, status] = [Number(value('ExecMainCode')), Number(value('ExecMainStatus'))];
  return {
    isDown: ['inactive', 'failed'].includes(value('ActiveState')),
    pid: Number(value('ExecMainPID')),
    how: exitText(code, status),
    isOomKill: value('Result') === 'oom-kill',
    // systemd.exec(5): Process Exit Codes.
    isNotExecuted: code === 1 && status >= 200 && status <= 245,
    invocation: value('InvocationID') || null,
  };
}

/** @param code of waitid(2): 1 for an exit, 2 and 3 for a signal. 0: systemd has unloaded the unit after a clean end */
function exitText(code: number, status: number): string {
  if (code === 0) return 'exit 0 or SIGTERM';
  if (code === 1) return `exit ${status}`;
  return Object.entries(constants.signals).find(([, number]) => number === status)?.[0] ?? `signal ${status}`;
}

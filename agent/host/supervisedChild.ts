/** Runs etcd as a detached child with a pid file. A later agent is not its parent, and watches it through /proc. */
import { spawn } from 'node:child_process';
import { closeSync, fstatSync, mkdirSync, openSync, readdirSync, readSync, renameSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { unknownExit } from '#model/process/crashes.ts';
import { type EtcdExitReport, type EtcdProcess, etcdVariables, limitOutput, outputLimit } from './etcdProcess.ts';
import { readIfThere, writeDurably } from './files.ts';
import {
  endProcess,
  type ProcessIdentity,
  readArguments,
  readPidFile,
  readResidentBytes,
  readStartTime,
  whenGone,
} from './processes.ts';

/** Size at which the next start begins a new file, in bytes. */
const largestLog = 50 * 1024 ** 2;

export function supervisedChild(pidFile: string, logFile: string): EtcdProcess {
  const listeners: ((exit: EtcdExitReport) => void)[] = [];
  let current: ProcessIdentity | null = null;
  /** Size of the log at the start of the last run, in bytes: the third field of the pid file. */
  let runBeginsAt = Number(readIfThere(pidFile)?.split(' ')[2] ?? 0);

  const note = ({ pid, startTime }: ProcessIdentity) => writeDurably(pidFile, `${pid} ${startTime} ${runBeginsAt}\n`);

  function ended(startedAtMs: number, how: string, residentBytes: number | undefined): void {
    current = null;
    for (const listener of listeners) listener({ startedAtMs, exitedAtMs: performance.now(), how, residentBytes });
  }

  return {
    pid: () => current?.pid ?? null,
    onExit: (listener) => void listeners.push(listener),
    async stop(graceMs) {
      const running = current ?? readPidFile(pidFile);
      if (running !== null) await endProcess(running, graceMs);
    },
    lastOutput: async () => limitOutput(readFileEnd(logFile, runBeginsAt)),
    async adopt(dataDir) {
      const found = readPidFile(pidFile) ?? findEtcdProcess(dataDir);
      if (found === null) return false;
      current = found;
      note(found);
      const foundAtMs = performance.now();
      const lastSize = whenGone(found.pid, found.startTime, () => ended(foundAtMs, unknownExit, lastSize()));
      return true;
    },
    async start({ binary, arguments: args, variables }) {
      mkdirSync(dirname(logFile), { recursive: true });
      // On EC2, the journal limits its size itself.
      if ((statSync(logFile, { throwIfNoEntry: false })?.size ?? 0) > largestLog) renameSync(logFile, `${logFile}.1`);
      const log = openSync(logFile, 'a');
      runBeginsAt = fstatSync(log).size;
      const startedAtMs = performance.now();
      const child = spawn(binary, args, {
        detached: true,
        stdio: ['ignore', log, log],
        cwd: dirname(binary),
        env: { PATH: '/usr/bin:/bin', ...variables, ...etcdVariables(binary) },
      });
      closeSync(log);
      await new Promise<void>((resolve, reject) => {
        child.once('spawn', resolve);
        child.once('error', reject);
      });
      const pid = child.pid ?? 0;
      // If the agent is killed before this line is written, the next one finds etcd by its data directory.
      current = { pid, startTime: readStartTime(pid) ?? '' };
      note(current);
      // Node reports the exit of a child, so the watch is only of use where the size can be read.
      const lastSize = readResidentBytes(pid) === null ? null : whenGone(pid, current.startTime, () => {});
      child.once('exit', (code, signal) => ended(startedAtMs, signal ?? `exit ${code}`, lastSize?.()));
      child.unref();
    },
  };
}

function readFileEnd(file: string, from: number): string {
  let opened: number;
  try {
    opened = openSync(file, 'r');
  } catch {
    return '';
  }
  try {
    const { size } = fstatSync(opened);
    const bytes = Buffer.alloc(Math.min(Math.max(size - from, 0), outputLimit.bytes));
    readSync(opened, bytes, 0, bytes.length, size - bytes.length);
    return bytes.toString('utf8');
  } finally {
    closeSync(opened);
  }
}

/** Returns the etcd process with this data directory. */
function findEtcdProcess(dataDir: string): ProcessIdentity | null {
  for (const entry of readdirSync('/proc')) {
    const pid = Number(entry);
    if (!Number.isInteger(pid) || pid < 2) continue;
    if (!readArguments(pid).includes(`--data-dir=${dataDir}`)) continue;
    const startTime = readStartTime(pid);
    if (startTime !== null) return { pid, startTime };
  }
  return null;
}

/**
 * Kills a hung agent, which systemd then restarts. etcd keeps running. The agent starts the watchdog itself, so a
 * release that does not feed it never has one. systemd's `WatchdogSec` is not used: Node cannot write to its datagram
 * socket, and `systemd-notify` would be a new process for each beat.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { describeError } from './errors.ts';
import type { Log } from './log.ts';

/** Counted singly, so that a step of the clock or a pause of the whole machine costs only one of them. */
const timeoutsInARow = 6;
/**
 * Bash discards a line that it reads after its timeout. With one beat for each timeout, every beat would arrive at that
 * moment, and a busy machine would lose enough of them to kill an agent that works.
 */
const beatsPerTimeout = 3;

/** Reads a line for each beat, and ends with its input. Bash's `read` returns more than 128 after its timeout. */
const script = `
for ((missed = 0; missed < ${timeoutsInARow}; )); do
  if read -r -t "$1"; then missed=0; elif (($? > 128)); then missed=$((missed + 1)); else exit; fi
done
kill -9 "$2"
printf '{"time":"%(%FT%T)T.000Z","level":"error","event":"agent hung and is restarted"}\\n' -1 | tee -a "$3"`;

/**
 * Starts the watchdog, and feeds it as long as the event loop turns.
 * @param seconds without a turn, after which this process is killed; 0: no watchdog
 * @param logFile where the watchdog reports the kill
 */
export function startWatchdog(seconds: number, logFile: string, log: Log): void {
  if (seconds === 0) return;
  const timeoutSeconds = seconds / timeoutsInARow;
  let watchdog: ChildProcess | null = null;

  function start(): ChildProcess {
    const args = ['-c', script, 'etcd-agent-watchdog', timeoutSeconds.toFixed(3), String(process.pid), logFile];
    const env = { PATH: '/usr/bin:/bin', TZ: 'UTC' };
    // Bash reads ~/.bashrc if its input is a socket, as Node's pipes are.
    const child = spawn('bash', ['--norc', ...args], { stdio: ['pipe', 'inherit', 'inherit'], env });
    const ended = (why: unknown) => {
      watchdog = null;
      log('watchdog ended, and is started again', { why: String(why) }, 'warn');
    };
    child.once('error', ended).once('exit', (code, signal) => ended(signal ?? `exit ${code}`));
    child.stdin?.on('error', () => {});
    child.unref();
    return child;
  }

  function beat(): void {
    try {
      watchdog ??= start();
      watchdog.stdin?.write('\n');
    } catch (error) {
      log('watchdog not started', { error: describeError(error) }, 'error');
    }
  }

  beat();
  setInterval(beat, (timeoutSeconds * 1_000) / beatsPerTimeout).unref();
}

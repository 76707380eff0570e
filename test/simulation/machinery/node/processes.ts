/** A simulated machine: its processes run in this one, with virtual time and a network of their own. */
import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { epochMs } from '../timeline.ts';
import type { Sickness } from '../weather.ts';
import { fault } from './fault.ts';
import type { Machine, Program, SimulatedProcess } from './machine.ts';
import { processObject } from './processObject.ts';
import { createNetwork } from './wire.ts';

/** Until a program runs its first line. */
const startMs = 100;

export function createMachine(
  options: Pick<Machine, 'timeline' | 'packages' | 'chance' | 'conditions'>,
  programs: readonly Program[],
): Machine {
  const processes = new Map<number, SimulatedProcess>();
  let lastPid = 100;

  const machine: Machine = {
    ...options,
    network: createNetwork(() => epochMs + options.timeline.nowMs + options.timeline.skippedMs),
    start(args, { env, cwd }) {
      const owner = createProcess(machine, ++lastPid, { args, env, cwd });
      processes.set(owner.pid, owner);
      owner.events.once('exit', () => processes.delete(owner.pid));
      const begin = () => {
        if (programs.some((program) => program(owner))) return void owner.events.emit('begun');
        owner.stderr.write(`${args[0]}: not found\n`);
        owner.end(127, null);
      };
      options.timeline.after(startMs, () => owner.guard(begin));
      return owner;
    },
    signal(pid, signal) {
      const to = processes.get(pid);
      if (to === undefined) return false;
      // Its parent does not know its end yet.
      if (signal === 0 || !to.alive) return true;
      if (signal === 'SIGSTOP' || signal === 'SIGCONT') to.pause(signal === 'SIGSTOP');
      else if (signal !== 'SIGKILL' && to.object.listenerCount(signal) > 0)
        to.guard(() => to.object.emit(signal, signal));
      else to.end(null, signal);
      return true;
    },
    proc(operation, path) {
      if (path === '/proc' && operation === 'readdirSync') return [...processes.keys()].map(String);
      // The real table would make a run depend on this machine.
      if (path === '/proc/net/tcp') return '';
      const [, pid, file = ''] = /^\/proc\/(\d+)\/([\w/]+)$/.exec(path) ?? [];
      if (pid === undefined) return undefined;
      const found = processes.get(Number(pid));
      if (!found?.alive) throw fault('ENOENT', 'open');
      return vitalSigns(found, file) ?? procFile(found, file);
    },
    endIdle() {
      for (const owner of processes.values()) if (isIdle(owner)) owner.end(Number(owner.object.exitCode ?? 0), null);
    },
  };
  return machine;
}

/** The model pauses an etcd with these too, but the kernel would show another state. */
const threadStates: Partial<Record<Sickness, string>> = { stalledDisk: 'D', deadlock: 'S', hashing: 'R' };

/** A process has one thread and one file. */
function vitalSigns(owner: SimulatedProcess, file: string): string | readonly string[] | undefined {
  if (file === 'task' || file === 'fd') return ['1'];
  if (file !== 'limits' && file !== 'task/1/status') return undefined;
  const sickness = owner.machine.conditions.sicknessOf(owner);
  if (file === 'limits') return `Max open files ${sickness === 'noDescriptors' ? 1 : 65_536}`;
  if (sickness === 'overload' || (owner.isComputing && sickness === undefined)) return 'State: R';
  return `State: ${owner.isPaused ? (threadStates[sickness ?? 'stopped'] ?? 'T') : 'S'}`;
}

function procFile({ pid, args, env, isPaused }: SimulatedProcess, file: string): string {
  // The start time is field 22.
  if (file === 'stat') return `${pid} (simulated) ${isPaused ? 'T' : 'S'}${' 0'.repeat(18)} ${pid}`;
  const entries = file === 'cmdline' ? args : Object.entries(env).map(([name, value]) => `${name}=${value}`);
  return entries.map((entry) => `${entry}\0`).join('');
}

/** Programs that are not Node's end themselves. */
function isIdle({ args, timers, closings, wires, children, object }: SimulatedProcess): boolean {
  if (args[0] !== 'node' || timers.size + closings.size + children.size > 0) return false;
  return object.listenerCount('message' as 'exit') === 0 && ![...wires].some(({ referenced }) => referenced);
}

function createProcess(
  machine: Machine,
  pid: number,
  { args, env, cwd }: Pick<SimulatedProcess, 'args' | 'env' | 'cwd'>,
): SimulatedProcess {
  const events = new EventEmitter();
  let alive = true;
  /** What happened while it was stopped; null: it runs. */
  let held: (() => void)[] | null = null;
  const owner: SimulatedProcess = {
    machine,
    pid,
    args,
    env,
    cwd,
    events,
    get alive() {
      return alive;
    },
    get isPaused() {
      return held !== null;
    },
    stdout: new PassThrough(),
    stderr: new PassThrough(),
    stdin: new PassThrough(),
    timers: new Set(),
    wires: new Set(),
    closings: new Set(),
    children: new Set(),
    object: processObject(() => owner),
    pause(paused) {
      const waiting = held ?? [];
      held = paused ? waiting : null;
      events.emit('paused', paused);
      if (!paused) for (const run of waiting) run();
    },
    guard(run) {
      if (held !== null) return void held.push(() => owner.guard(run));
      if (!alive) return;
      try {
        run();
      } catch (error) {
        events.emit('uncaught', error);
        owner.stderr.write(`${(error as Error).stack}\n`);
        owner.end(1, null);
      }
    },
    hold(wire) {
      wire.gate = (work) => (held === null ? work() : held.push(work));
      owner.wires.add(wire);
      wire.once('close', () => owner.wires.delete(wire));
    },
    receive: (message) => owner.guard(() => owner.object.emit('message', message, undefined)),
    end(code, signal) {
      if (!alive) return;
      alive = false;
      for (const close of owner.closings) close();
      for (const wire of owner.wires) {
        // Its code never runs again.
        wire.removeAllListeners();
        wire.on('error', () => {}).destroy();
      }
      for (const stream of [owner.stdout, owner.stderr]) stream.end();
      process.nextTick(() => {
        events.emit('exit', code, signal);
        events.emit('close', code, signal);
      });
    },
  };
  return owner;
}

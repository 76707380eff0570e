/** A simulated machine and its processes. */
import type { EventEmitter } from 'node:events';
import type { PassThrough } from 'node:stream';
import type { Timeline } from '../timeline.ts';
import type { Sickness } from '../weather.ts';
import type { Chance } from './chance.ts';
import type { Network, Wire } from './wire.ts';

export interface SimulatedProcess {
  readonly machine: Machine;
  readonly pid: number;
  /** As in `/proc/PID/cmdline`. */
  args: readonly string[];
  readonly env: Record<string, string>;
  cwd: string;
  readonly alive: boolean;
  /** Its `process`. */
  readonly object: NodeJS.Process;
  readonly stdout: PassThrough;
  readonly stderr: PassThrough;
  readonly stdin: PassThrough;
  /** What keeps it running: timers, connections, functions that close its servers, and children. */
  readonly timers: Set<object>;
  readonly wires: Set<Wire>;
  readonly closings: Set<() => void>;
  readonly children: Set<number>;
  /** Emits `exit`, `close`, and `message` for its parent, `paused` with a boolean, and `uncaught` with an error. */
  readonly events: EventEmitter;
  readonly isPaused: boolean;
  /** Its pause stands for a long computation, so the kernel shows it as running. */
  isComputing?: boolean;
  /** Stops and continues it, as SIGSTOP and SIGCONT do. */
  pause(paused: boolean): void;
  /** Runs code of the program. An error ends the process. */
  guard(run: () => unknown): void;
  /** Lets a connection end with the process. */
  hold(wire: Wire): void;
  /** Delivers a message of its parent. */
  receive(message: unknown): void;
  end(code: number | null, signal: NodeJS.Signals | null): void;
}

/** Starts in a new process, and returns false for the command of another program. */
export type Program = (owner: SimulatedProcess) => boolean;

/** What differs between the instances on a machine. */
export interface Conditions {
  /**
   * Returns the delay of a connection in each direction, and whether it is cut.
   * @param place `HOST:PORT`
   */
  pace(from: SimulatedProcess, place: string): { readonly delayMs: number; readonly cut: boolean };
  sicknessOf(etcd: SimulatedProcess): Sickness | undefined;
  clockAheadMs(of: SimulatedProcess): number;
  /** Returns whether the volume of this path has no space left. */
  isFull(path: string): boolean;
  /** Returns the free bytes of the volume of this path; undefined if it has plenty. */
  freeBytes(path: string): number | undefined;
  /** Returns the size that a file seems to have; undefined: its real one. */
  bytesOf(path: string): number | undefined;
  /** Returns the state of the mounted volume with this path; undefined for the root volume. */
  mountOf(path: string): 'works' | 'fails' | undefined;
}

export interface Machine {
  readonly conditions: Conditions;
  readonly timeline: Timeline;
  readonly network: Network;
  /** Packages that programs share with this process. */
  readonly packages: Readonly<Record<string, unknown>>;
  readonly chance: Chance;
  start(
    args: readonly string[],
    options: { readonly env: Record<string, string>; readonly cwd: string },
  ): SimulatedProcess;
  /**
   * Returns false if there is no such process.
   * @param signal 0: only checks that
   */
  signal(pid: number, signal: NodeJS.Signals | 0): boolean;
  /** Answers a function of `node:fs` for a path below `/proc`; undefined for other paths. */
  proc(operation: string, path: string): unknown;
  /** Ends the processes that wait for nothing, as Node does. Call it after each event. */
  endIdle(): void;
}

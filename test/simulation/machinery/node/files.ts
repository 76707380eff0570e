/** `node:fs` of a simulated process: the real files, without threads, and its machine's `/proc`. */
import fs from 'node:fs';
import { resolve } from 'node:path';
import { fault } from './fault.ts';
import type { SimulatedProcess } from './machine.ts';

type Any = (...args: unknown[]) => unknown;

/** Functions with two paths. */
const pairs = new Set(['renameSync', 'copyFileSync', 'cpSync']);
const synchronous = Object.entries(fs).filter(([name]) => name.endsWith('Sync')) as [string, Any][];

export function filesOf(owner: SimulatedProcess): { readonly fs: object; readonly promises: object } {
  const { machine } = owner;
  const here = (path: unknown) => (typeof path === 'string' ? resolve(owner.cwd, path) : path);

  function call(name: string, real: Any, args: unknown[]): unknown {
    const path = here(args[0]);
    if (typeof path !== 'string') return real(...args);
    const mount = owner.env.ETCD_AGENT_ROOT === undefined ? undefined : machine.conditions.mountOf(path);
    if (mount === 'fails' && name !== 'existsSync') throw fault('EIO', name);
    if (mount === 'works' && name === 'statSync') return onOtherDevice(real(path, ...args.slice(1)));
    if (needsSpace(name, args[1]) && machine.conditions.isFull(path)) throw fault('ENOSPC', name);
    return callAt(path, name, real, args);
  }

  function callAt(path: string, name: string, real: Any, args: unknown[]): unknown {
    if (name === 'statfsSync') {
      const free = machine.conditions.isFull(path) ? 0 : (machine.conditions.freeBytes(path) ?? 2 ** 34);
      return { ...fs.statfsSync(path), bsize: 4_096, bavail: free / 4_096 };
    }
    const size = name === 'statSync' ? machine.conditions.bytesOf(path) : undefined;
    // The model writes the file only when etcd stops.
    if (size !== undefined && fs.existsSync(resolve(path, '..')))
      return Object.assign(real(path, ...args.slice(1)) ?? {}, { size });
    // Real processes delete cached files that seem old.
    if (name === 'utimesSync') return real(path, new Date(), new Date());
    if (name === 'writeFileSync' && typeof args[2] === 'object') args[2] = { ...args[2], flush: false };
    if (pairs.has(name)) args[1] = here(args[1]);
    return machine.proc(name, path) ?? real(path, ...args.slice(1));
  }

  const own = synchronous.map(([name, real]) => [name, (...args: unknown[]) => call(name, real, args)] as const);
  const promised = own.map(([name, run]) => [name.slice(0, -4), async (...args: unknown[]) => run(...args)]);
  const files = { ...fs, ...Object.fromEntries(own), fsyncSync: () => {} };
  const promises = {
    ...fs.promises,
    ...Object.fromEntries(promised),
    open: async (path: string, flags = 'r', mode?: number) => handleOf(files.openSync(path, flags, mode)),
  };
  const createReadStream = (path: string, options?: object) => fs.createReadStream(path, { ...options, fs: atOnce });
  const createWriteStream = (path: string, options?: object) => fs.createWriteStream(path, { ...options, fs: atOnce });
  return { fs: { ...files, promises, createReadStream, createWriteStream }, promises };
}

function onOtherDevice(stats: unknown): unknown {
  return stats && Object.assign(stats, { dev: -1 });
}

function needsSpace(name: string, flags: unknown): boolean {
  return name === 'writeFileSync' || name === 'appendFileSync' || (name === 'openSync' && flags === 'w');
}

/** What streams call. With threads, the order of two streams would differ between runs. */
const atOnce = {
  open: withCallback(fs.openSync as Any),
  close: withCallback(fs.closeSync as Any),
  read: withCallback(fs.readSync as Any),
  write: withCallback(fs.writeSync as Any),
};

export function withCallback(run: Any): Any {
  return (...args) => {
    const done = args.pop() as Any;
    try {
      process.nextTick(done, null, run(...args), args[1]);
    } catch (error) {
      process.nextTick(done, error);
    }
  };
}

/** As much of a FileHandle as this project uses. */
function handleOf(fd: number): object {
  let isOpen = true;
  async function close(): Promise<void> {
    if (isOpen) fs.closeSync(fd);
    isOpen = false;
  }
  return {
    async read(first: Buffer | { buffer: Buffer }, ...rest: unknown[]) {
      const buffer = Buffer.isBuffer(first) ? first : first.buffer;
      return { buffer, bytesRead: (fs.readSync as Any)(fd, buffer, ...rest) };
    },
    write: async (...args: unknown[]) => ({ bytesWritten: (fs.writeSync as Any)(fd, ...args) }),
    writeFile: async (content: Buffer) => fs.writeFileSync(fd, content),
    appendFile: async (content: Buffer) => fs.appendFileSync(fd, content),
    stat: async () => fs.fstatSync(fd),
    createReadStream: (options: object) => fs.createReadStream('', { ...options, fd, fs: { ...atOnce, close: keep } }),
    sync: async () => {},
    datasync: async () => {},
    close,
    [Symbol.asyncDispose]: close,
  };
}

/** The handle closes its file, not the stream. */
const keep = withCallback(() => {});

/** The global `process` of a simulated process. */
import { EventEmitter } from 'node:events';
import { fault } from './fault.ts';
import type { SimulatedProcess } from './machine.ts';

type Fields = Record<string | symbol, unknown>;

export function processObject(own: () => SimulatedProcess): NodeJS.Process {
  const events = new EventEmitter();
  const fields: Fields = {
    ppid: 1,
    exitCode: undefined,
    chdir: (folder: string) => void Object.assign(own(), { cwd: folder }),
    cwd: () => own().cwd,
    exit: (code?: number) => own().end(code ?? Number(fields.exitCode ?? 0), null),
    kill(pid: number, signal: NodeJS.Signals) {
      if (!own().machine.signal(pid, signal)) throw fault('ESRCH', 'kill');
      return true;
    },
    send(message: unknown, done?: () => void) {
      process.nextTick(() => {
        own().events.emit('message', message);
        done?.();
      });
      return true;
    },
    uptime: () => own().machine.timeline.nowMs / 1000,
  };
  return new Proxy(process, {
    get(_, name) {
      if (name in fields) return fields[name];
      if (['pid', 'env', 'stdout', 'stderr', 'stdin'].includes(String(name))) return own()[name as 'pid'];
      if (name === 'argv') return ['node', ...own().args.slice(1)];
      const from = name in events ? events : process;
      const value: unknown = Reflect.get(from, name);
      return typeof value === 'function' ? value.bind(from) : value;
    },
    set(_, name, value) {
      fields[name] = value;
      return true;
    },
  });
}

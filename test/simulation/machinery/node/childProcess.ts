/** `node:child_process` of a simulated process: children are simulated too. */
import { EventEmitter, once } from 'node:events';
import { appendFileSync, readlinkSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import type { SimulatedProcess } from './machine.ts';

interface Options {
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly cwd?: string | URL;
  readonly stdio?: readonly unknown[];
}

export function spawningOf(parent: SimulatedProcess) {
  const { machine } = parent;

  function spawn(command: string, args: readonly string[] = [], options: Options = {}) {
    const { env = parent.env, cwd = parent.cwd, stdio: [, log] = [] } = options;
    const started = machine.start([command, ...args], { env: { ...env } as Record<string, string>, cwd: String(cwd) });
    const { pid, stdout, stderr, stdin, events } = started;
    const begun = once(events, 'begun');
    parent.children.add(pid);
    if (typeof log === 'number') {
      // The parent closes its descriptor.
      const file = readlinkSync(`/proc/self/fd/${log}`);
      for (const output of [stdout, stderr]) output.on('data', (chunk) => appendFileSync(file, chunk));
    }
    const child = Object.assign(new EventEmitter(), {
      pid,
      stdout,
      stderr,
      stdin,
      exitCode: null as number | null,
      connected: true,
      kill: (signal: NodeJS.Signals = 'SIGTERM') => machine.signal(pid, signal),
      send: (message: unknown) => void begun.then(() => started.receive(message)),
      disconnect: () => started.end(0, null),
      ref: () => {},
      unref: () => void parent.children.delete(pid),
    });
    const tell =
      (event: string) =>
      (...args: readonly unknown[]) =>
        parent.guard(() => child.emit(event, ...args));
    // The pipe has no other writer.
    const endInput = () => stdin.end();
    parent.events.setMaxListeners(0).once('exit', endInput);
    events.once('exit', (code: number | null) => {
      parent.events.off('exit', endInput);
      parent.children.delete(pid);
      child.exitCode = code;
    });
    for (const event of ['exit', 'close', 'message']) events.on(event, tell(event));
    process.nextTick(tell('spawn'));
    return child;
  }

  async function execute(command: string, args: readonly string[], options: Options) {
    const child = spawn(command, args, options);
    const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
    if (code !== 0) throw Object.assign(new Error(`${command}: exit ${code}`), { code, stdout, stderr });
    return { stdout, stderr };
  }

  return {
    spawn,
    fork: (module: string | URL, args: readonly string[], options: Options) =>
      spawn('fork', [String(module), ...args], options),
    execFile: Object.assign(() => {}, { [promisify.custom]: execute }),
  };
}

/** Locks and elections of etcd's own client. Its sessions outlive them, as those of an application do. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { resolveEtcdctl } from '../../../../infra/local/etcd/resolve.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';

export const locks = [
  { name: '/a/lock', words: ['lock', '--ttl=3600', '/a/lock'] },
  { name: '/b/leader', words: ['elect', '/b/leader', 'candidate'] },
] as const;
type Lock = (typeof locks)[number];

/** Returns the function with which the owner unlocks or resigns. */
export async function acquire(url: string, { words }: Lock): Promise<() => Promise<unknown>> {
  const owner = spawn(await resolveEtcdctl(), [`--endpoints=${url}`, ...words], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  onTestFinished(() => void owner.kill('SIGKILL'));
  const ended = once(owner, 'exit');
  await once(owner.stdout, 'data');
  return () => {
    owner.kill('SIGINT');
    return ended;
  };
}

/** Returns whether a new client gets the lock. A candidate of an election waits for the same keys. */
export async function canAcquire(url: string, { name }: Lock): Promise<boolean> {
  const words = [`--endpoints=${url}`, 'lock', name, 'echo', 'acquired'];
  const running = promisify(execFile)(await resolveEtcdctl(), words, { timeout: 30_000, killSignal: 'SIGKILL' });
  return running.then(
    ({ stdout }) => stdout.includes('acquired'),
    () => false,
  );
}

/** A member on a temporary disk. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { AdoptionContext } from '../../../agent/commands/adoptionContext.ts';
import type { CommandContext } from '../../../agent/commands/commandContext.ts';
import { createReports } from '../../../agent/duties/runtime/reports.ts';
import { systemClock } from '../../../agent/host/clock.ts';
import { layoutBelow } from '../../../agent/host/layout.ts';
import { startMs } from '../../fakes/time.ts';
import { newFolder } from '../../folders.ts';
import { type Partly, partly } from '../../partly.ts';
import { message } from '../../protobuf.ts';
import { interventionsWith } from '../duties/interventionsWith.ts';

export const versionOf = (etcdserver: string, etcdcluster = '3.5.0') => ({
  'GET /version': { etcdserver, etcdcluster },
});

export type Parts = Partly<AdoptionContext> & { readonly address?: string };

/** Returns the context of i-1, whose operation holds the lock with the token 7. */
export function contextWith({ address = '127.0.0.1', record = {}, ...parts }: Parts): AdoptionContext {
  return partly<AdoptionContext>({
    identity: { instanceId: 'i-1', cluster: 'main', address },
    layout: layoutBelow(newFolder()),
    record: { lock: async () => ({ holder: 'an execution', token: 7 }), ...record },
    log: () => {},
    observe: async () => ({}),
    reports: createReports(),
    ...interventionsWith({}),
    clock: systemClock,
    receivedAtMs: startMs,
    fencingToken: 7,
    isSuperseded: () => false,
    isAbandoned: () => false,
    ...parts,
  });
}

export const failing = (why: string) => () => Promise.reject(new Error(why));

export function put(path: string, content: string | Buffer = '', mode = 0o600): string {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content, { mode });
  return path;
}

/** Writes a raft snapshot whose v2 store has these keys. */
export function putSnapshot({ layout }: CommandContext, index: number, keys: readonly string[] = []): void {
  const Children = Object.fromEntries(keys.map((key) => [key, { Path: `/1${key}` }]));
  const store = Buffer.from(JSON.stringify({ Root: { Children: { 1: { Path: '/1', Children } } } }));
  const name = `0000000000000001-${index.toString(16).padStart(16, '0')}.snap`;
  put(join(layout.dataDir, 'member/snap', name), message([7, message([store])]));
}

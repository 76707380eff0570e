/** A backup that can be restored, and a fake of the etcd process that runs with the restored data. */

import childProcess from 'node:child_process';
import { hash } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { latestPatch } from '#model/versions/minors.ts';
import { readLogState } from '#storage/wal/state.ts';
import { replace } from '../../fakes/builtins.ts';
import { answerRequests } from '../../fakes/http.ts';
import { backup, part, put } from './localArchive.ts';
import { packMember, write, writes } from './packedMember.ts';

/** As `shortArchive`, with a real log. The revision after each entry is its index. */
export async function restorableArchive(
  { etcdVersion = latestPatch('3.5'), ...more }: Record<string, unknown> = {},
  into?: string,
) {
  const content = await packMember(etcdVersion !== '2.3.8');
  const made = await backup(10, 1, { sha256: hash('sha256', content), etcdVersion, ...(into && { into }), ...more });
  await put(made.data, content, into);
  const from = (first: number) => ({
    entries: writes(first, 10),
    etcdVersion: String(etcdVersion),
    ...(into && { into }),
  });
  return { ...made, first: await part(11, 20, 10, from(11)), last: await part(21, 30, 20, from(21)) };
}

interface Start {
  /** Revision of the restored data. */
  readonly revision: number;
  /** Index of the last entry, including those that the restore has added. */
  readonly lastIndex: number | undefined;
  readonly command: string;
}

/**
 * Replaces etcd until the test ends.
 * @param kvs the answer to each range
 */
export function fakeEtcd({
  kvs = [] as readonly object[],
  compactRevision = 5,
  refusesWrites = false,
  isKilled = false,
} = {}) {
  const starts: Start[] = [];
  replace(childProcess, 'spawn', (_program: string, args: string[]) => {
    const command = args.join(' ');
    const [, dataDir = ''] = /--data-dir=(\S+)/.exec(command) ?? [];
    const folder = join(dataDir, 'member', 'wal');
    const log = readdirSync(folder).map((name) => readFileSync(join(folder, name), 'latin1'));
    starts.push({ revision: 9 + log.join().split(write).length, lastIndex: readLogState(dataDir)?.lastIndex, command });
    const etcd = new EventEmitter();
    const signalCode = isKilled ? 'SIGKILL' : null;
    return Object.assign(etcd, {
      stderr: new PassThrough(),
      exitCode: null,
      signalCode,
      kill: () => etcd.emit('close'),
    });
  });
  const real = http.request;
  const header = () => ({ revision: String(starts.at(-1)?.revision) });
  const requests = answerRequests((url, { body, options }) => {
    // The hash is 1,000 more than the requested revision.
    if (url.endsWith('/maintenance/hashkv'))
      return [
        200,
        JSON.stringify({ hash: 1_000 + Number(JSON.parse(body).revision), compact_revision: compactRevision }),
      ];
    const fails = options.method !== 'GRPC' && (isKilled || (refusesWrites && url.endsWith('/kv/put')));
    return fails ? [500, 'internal error'] : [200, JSON.stringify({ header: header(), kvs })];
  });
  const fake = http.request;
  // The AWS SDK passes no URL.
  replace(http, 'request', (...call: Parameters<typeof real>) => (typeof call[0] === 'string' ? fake : real)(...call));
  return { starts, requests };
}

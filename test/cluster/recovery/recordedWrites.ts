/** Writes keys, and records all of them after each write. */
import { setTimeout as sleep } from 'node:timers/promises';
import { callEtcd } from '../../../agent/clients/etcd/etcdCall.ts';
import { seeded } from '../../simulation/machinery/random.ts';

/** The keys after a write. */
export interface RecordedState {
  /** When the write was sent, and when it was acknowledged, in epoch milliseconds. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly revision: number;
  readonly keys: ReadonlyMap<string, string>;
}

const keysAtMost = 20;
const shareOfDeletions = 0.2;
/** A restore is exact within a second, so the writes must take some seconds. */
const pauseMs = 20;
const base64 = (text: string) => Buffer.from(text).toString('base64');

/** Puts and deletes keys of a folder through one member. Returns the state after each write. */
export async function recordWrites(
  address: string,
  version: string,
  folder: string,
  count: number,
): Promise<readonly RecordedState[]> {
  const random = seeded(1);
  const states: RecordedState[] = [];
  for (let n = 0; n < count; n++) {
    const keys = new Map(states.at(-1)?.keys);
    const key = `${folder}/${random.below(keysAtMost)}`;
    const isDeleted = keys.has(key) && random.chance(shareOfDeletions);
    const body = { key: base64(key), ...(!isDeleted && { value: base64(String(n)) }) };
    const fromMs = Date.now();
    const path = isDeleted ? '/kv/deleterange' : '/kv/put';
    const answer = await callEtcd({ address, version, path, body, timeoutMs: 10_000 });
    const { header } = JSON.parse(answer.body) as { header: { revision: string } };
    if (isDeleted) keys.delete(key);
    else keys.set(key, String(n));
    states.push({ fromMs, toMs: Date.now(), revision: Number(header.revision), keys });
    await sleep(pauseMs);
  }
  return states;
}

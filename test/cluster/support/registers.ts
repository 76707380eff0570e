/**
 * An open-loop client that puts and gets keys, and checks that their history is linearizable. Every put has a unique
 * value and is not retried, so that a timeout is an operation with an unknown outcome. It changes the keys every few
 * seconds, which keeps the history of each key short.
 */
import { randomUUID } from 'node:crypto';
import { expect } from '@jest/globals';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { startOpenLoop } from '../../../infra/local/rehearse/openLoop.ts';
import { isAll } from '../../inAll.ts';
import { conflictInWords, conflicts } from '../../linearizability/check.ts';
import type { Operation, Outcome, RegisterClient } from '../../linearizability/history.ts';
import { seeded } from '../../simulation/machinery/random.ts';
import { eventually, type TestCluster } from './cluster.ts';
import { leaderChanges } from './instanceFiles.ts';
import { addressesOf } from './traffic.ts';

interface RegistersOptions {
  readonly cluster: TestCluster;
  /** X.Y.Z */
  readonly etcd: string;
  /** Called before each operation. Default: the addresses of all instances. */
  readonly addresses?: () => readonly string[] | Promise<readonly string[]>;
  /**
   * Interval between two operations, whether gets or puts. Default: 10 with `--all`, otherwise 25, which needs
   * less CPU time.
   */
  readonly everyMs?: number;
  /** Default: this process sends each request to its address. */
  readonly sender?: RegisterClient | undefined;
}

export interface RegistersResult {
  /** Operations by outcome, without the final reads. */
  readonly counts: Readonly<Record<Outcome, number>>;
  /**
   * Each put without an acknowledgement and why, except for those that were sent during a transfer of the leadership:
   * etcd drops them (etcd issue 8975). Reads also fail then ("leader changed"), and etcd's clients retry them.
   */
  readonly failedPuts: readonly string[];
}

interface Reachable {
  readonly address: string;
}

interface Registers {
  /**
   * Waits for the pending operations, reads every key from each of these members, and expects a linearizable history.
   * It includes these reads, so a member without the last acknowledged put is a conflict.
   */
  stop(members: readonly Reachable[]): Promise<RegistersResult>;
}

const attemptMs = 2_000;
const keysAtOnce = 8;
/** With an operation every 10 ms, each key gets 37 of them. */
const sliceMs = 3_000;
const shareOfPuts = 0.6;
const finalReadsAtOnce = 8;
/** A transfer takes about 10 ms, and longer on a busy machine. */
const transferMs = 500;

export function startRegisters({
  cluster,
  etcd,
  addresses = () => addressesOf(cluster),
  everyMs = isAll ? 10 : 25,
  sender = {
    put: (key, value, through) => write(through, etcd, key, value, attemptMs),
    get: (key, through) => read(through, etcd, key, attemptMs),
  },
}: RegistersOptions): Registers {
  const history: Operation[] = [];
  const unacknowledged: { readonly sentAtMs: number; readonly why: string }[] = [];
  const random = seeded(1);
  // Unique, so that all keys are empty at first.
  const client = randomUUID().slice(0, 8);
  const now = performance.now.bind(performance);
  const began = now();

  async function operation(number: number): Promise<void> {
    const kind = random.chance(shareOfPuts) ? 'put' : 'get';
    const key = `register-${client}-${Math.floor((now() - began) / sliceMs)}-${random.below(keysAtOnce)}`;
    const value = String(number + 1);
    const all = await addresses();
    if (all.length > 0) await recorded(kind, key, value, random.pick(all));
  }

  async function recorded(kind: Operation['kind'], key: string, put: string, through: string): Promise<Outcome> {
    const calledAt = now() - began;
    const sentAtMs = Date.now();
    const note = (outcome: Outcome, value: string | null) => {
      history.push({ key, kind, value, outcome, calledAt, endedAt: now() - began, through });
      return outcome;
    };
    try {
      if (kind === 'get') return note('ok', await sender.get(key, through));
      await sender.put(key, put, through);
      return note('ok', put);
    } catch (error) {
      if (kind === 'put')
        unacknowledged.push({ sentAtMs, why: `${new Date(sentAtMs).toISOString()}: ${(error as Error).message}` });
      return note(wasNeverSent(error) ? 'failed' : 'unknown', kind === 'put' ? put : null);
    }
  }

  async function readAll(members: readonly Reachable[]): Promise<void> {
    const keys = new Set(history.map(({ key }) => key));
    const left = [...keys].flatMap((key) => members.map(({ address }) => ({ key, address })));
    async function reader(): Promise<void> {
      for (let next = left.pop(); next !== undefined; next = left.pop()) {
        const { key, address } = next;
        await eventually(`${key} at ${address}`, async () => (await recorded('get', key, '', address)) === 'ok');
      }
    }
    await Promise.all(Array.from({ length: finalReadsAtOnce }, reader));
  }

  const loop = startOpenLoop({ everyMs, longestDelayMs: everyMs, signal: cluster.closing }, operation);
  return {
    async stop(members) {
      await loop.stop();
      const counts = { ok: 0, unknown: 0, failed: 0 };
      for (const { outcome } of history) counts[outcome]++;
      const changes = leaderChanges(cluster);
      const failedPuts = unacknowledged
        .filter(({ sentAtMs }) => !changes.some((atMs) => Math.abs(atMs - sentAtMs) < transferMs))
        .map(({ why }) => why);
      await readAll(members);
      expect(conflicts(history).map(conflictInWords)).toEqual([]);
      return { counts, failedPuts };
    },
  };
}

/** Returns true if the connection failed before the request was sent, so that it certainly had no effect. */
function wasNeverSent(error: unknown): boolean {
  return (error as { cause?: { code?: string } }).cause?.code === 'ECONNREFUSED';
}

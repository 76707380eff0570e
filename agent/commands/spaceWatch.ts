/** Measures the databases and volumes of all members while RestoreKeys writes, and allows only writes that fit. */

import {
  type Capacity,
  type Demand,
  fitsNext,
  quotaCapacity,
  shortageText,
  volumeCapacity,
} from '#model/data/spaceForKeys.ts';
import { listClientAddresses } from '#model/dns/addresses.ts';
import { connectToRunningEtcd } from '../clients/etcd/currentClient.ts';
import type { ListedMember } from '../clients/etcd/etcdAnswers.ts';
import type { EtcdClient } from '../clients/etcd/etcdClient.ts';
import { etcdQuotaBytes } from '../clients/etcd/etcdMetrics.ts';
import { readFreeSpace } from '../duties/runtime/view/freeSpace.ts';
import { fallBackTo } from '../host/errors.ts';
import type { CommandContext } from './commandContext.ts';

export interface SpaceWatch {
  /** Returns what is known now. Each reserve stays that of the first measurement. */
  measure(): Promise<readonly Capacity[]>;
  /** Returns why these keys do not fit, or null if they do. It waits for measurements of the latest writes if they matter. */
  findShortage(next: Demand): Promise<string | null>;
  noteWritten(written: Demand): void;
}

interface Measured extends Capacity {
  /** Monotonic milliseconds. It contains the writes that had ended by then. */
  readonly asOfMs: number;
}

interface Member {
  readonly name: string;
  readonly client: EtcdClient;
  readonly quotaBytes: number | undefined;
}

const callMs = 3_000;
const measureEveryMs = 200;
/** The pace of the other agents' notes. */
const listEveryMs = 5_000;
/** A database grows when etcd commits, which it does every 100 ms (etcd: backend.defaultBatchInterval). */
const committedWithinMs = 1_000;
/** Longer than any measurement is used. */
const rememberedMs = 120_000;

export function createSpaceWatch(context: CommandContext, isForced: boolean): SpaceWatch {
  const { identity, clock, observe } = context;
  const reserves = new Map<string, number>();
  let writes: { readonly atMs: number; readonly bytes: number }[] = [];
  let members: readonly Member[] = [];
  let others: readonly ListedMember[] = [];
  let otherVolumes: readonly Measured[] = [];
  let measured: readonly Measured[] = [];
  let [listedAtMs, measuredAtMs] = [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY];

  /** Each member has its own quota while a changed one is rolled out, and during an adoption. */
  async function memberAt(name: string, address: string): Promise<Member> {
    const { client } = await connectToRunningEtcd(address, callMs);
    const quotaBytes = (await etcdQuotaBytes(address, callMs)) ?? (await observe()).database?.quotaBytes;
    return { name, client, quotaBytes };
  }

  async function volumeOf(name: string): Promise<Measured | null> {
    const noted = await readFreeSpace(context, name);
    return (
      noted && { ...volumeCapacity(name, noted.bytes), asOfMs: clock.monotonicMs() - noted.ageMs - committedWithinMs }
    );
  }

  async function list(): Promise<void> {
    // If the list cannot be read, the members of the previous one are still watched.
    const listed = await connectToRunningEtcd(identity.address, callMs)
      .then(({ client }) => client.members())
      .catch(fallBackTo({ members: others }));
    others = listed.members.filter(({ name }) => name !== '' && name !== identity.instanceId);
    [members, otherVolumes] = await Promise.all([
      known([
        memberAt(identity.instanceId, identity.address),
        ...others.map((member) => memberAt(member.name, listClientAddresses(member)[0] ?? '')),
      ]),
      known(others.map(({ name }) => volumeOf(name))),
    ]);
    listedAtMs = clock.monotonicMs();
  }

  async function measure(): Promise<readonly Measured[]> {
    if (members.length === 0 || clock.monotonicMs() - listedAtMs >= listEveryMs) await list();
    const asOfMs = clock.monotonicMs() - committedWithinMs;
    const sizes = await known(
      members.map(async ({ name, client, quotaBytes }) => {
        const database = await client.database(quotaBytes);
        return database && { name, database };
      }),
    );
    // A learner can still lack the data.
    const ofVoters = sizes.filter(({ name }) => !others.some((one) => one.name === name && one.isLearner));
    const databases = sizes.map(({ name, database }) => {
      const ofOthers = ofVoters.flatMap((one) => (one.name === name ? [] : one.database));
      return { ...quotaCapacity(name, database, isForced, ofOthers), asOfMs };
    });
    // A member that does not answer must not slow down each measurement.
    members = members.filter(({ name }) => databases.some(({ member }) => member === name));
    if (databases.length === 0 && measured.some(({ limit }) => limit === 'quota'))
      throw new Error('no member reports the size of its database');
    const ownVolume = await known([volumeOf(identity.instanceId)]);
    measured = [...databases, ...ownVolume, ...otherVolumes].map(withFirstReserve);
    measuredAtMs = clock.monotonicMs();
    writes = writes.filter(({ atMs }) => measuredAtMs - atMs < rememberedMs);
    return measured;
  }

  function withFirstReserve(capacity: Measured): Measured {
    const id = `${capacity.limit} ${capacity.member}`;
    const reservedBytes = reserves.get(id) ?? capacity.reservedBytes;
    reserves.set(id, reservedBytes);
    return { ...capacity, reservedBytes };
  }

  function unmeasuredBytes({ asOfMs }: Measured): number {
    const since = writes.slice(writes.findLastIndex(({ atMs }) => atMs < asOfMs) + 1);
    return since.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  async function shortOnes(next: Demand): Promise<readonly Measured[]> {
    if (clock.monotonicMs() - measuredAtMs >= measureEveryMs) await measure();
    return measured.filter((capacity) => !fitsNext(capacity, next, unmeasuredBytes(capacity)));
  }

  return {
    measure,
    async findShortage(next) {
      for (let short = await shortOnes(next); short.length > 0; short = await shortOnes(next)) {
        const full = short.find((capacity) => unmeasuredBytes(capacity) === 0);
        if (full !== undefined) return shortageText(full);
        await clock.sleep(measureEveryMs);
      }
      return null;
    },
    noteWritten: ({ bytes }) => void writes.push({ atMs: clock.monotonicMs(), bytes }),
  };
}

/** Omits what could not be read. */
async function known<Value>(reads: readonly Promise<Value | null>[]): Promise<readonly Value[]> {
  const results = await Promise.all(reads.map((read) => read.catch(fallBackTo(null))));
  return results.flatMap((result) => (result === null ? [] : [result]));
}

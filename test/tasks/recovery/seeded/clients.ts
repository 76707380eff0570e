/** Random requests of clients, and what they read after each one. */
import { hash } from 'node:crypto';
import type { Random } from '../../../simulation/machinery/random.ts';
import { call, type Member, type Members } from './members.ts';

/** What a restore has to give. */
export interface Contents {
  /** One line for each key, with its value, revisions and lease. */
  readonly keys: readonly string[];
  readonly users?: readonly string[];
  readonly leases?: readonly string[];
}

export interface SeenState extends Required<Contents> {
  readonly revision: number;
  /** Raft index of the request. */
  readonly index: number;
  readonly atMs: number;
}

const shorten = (value: string) => (value.length < 100 ? value : `${value.slice(0, 20)} ${hash('sha1', value)}`);

/** @param kvs as etcd's gateway returns them */
export function describeKeys(kvs: readonly Record<string, unknown>[] = []): string[] {
  return kvs
    .map(({ key, value = '', create_revision, mod_revision, version, lease = 0 }) =>
      [atob(String(key)), shorten(atob(String(value))), create_revision, mod_revision, version, lease].join(' '),
    )
    .sort();
}

/** Each value begins with this, so that a test can find one in a file. */
export const valuePrefix = 'value-';

/** @param largeValues how many values have up to 700 kB, so that a transaction with two fits into a request */
export function createClients(members: Members, random: Random, nowMs: () => number, largeValues = 0) {
  const seen: SeenState[] = [];
  let serial = 0;
  let compacted = 0;
  const getLast = () => seen.at(-1) as SeenState;
  const pickKey = () => btoa(`/${random.pick(['a', 'b', 'c'])}/${random.below(6)}`);
  let largeLeft = largeValues;
  function buildPut(key = pickKey()) {
    const isLarge = largeLeft > 0 && random.chance(0.08);
    if (isLarge) largeLeft--;
    return { key, value: btoa(`${valuePrefix}${++serial}`.padEnd(isLarge ? random.below(700_000) : 0, '.')) };
  }

  /** The list of users is read only after a change, since that adds an entry to the log. */
  async function observe(leader: Member, path: string, token?: string) {
    const { header, kvs } = await call(leader, '/kv/range', { key: 'AA==', range_end: 'AA==' }, token);
    const { raftIndex } = await call(leader, '/maintenance/status', {}, token);
    const { users = [] } = path.startsWith('/auth/') ? await call(leader, '/auth/user/list') : getLast();
    const { leases = [] } = await call(leader, '/lease/leases', {}, token);
    seen.push({
      keys: describeKeys(kvs),
      users: users.sort(),
      leases: leases.map(({ ID }: { ID: string }) => ID).sort(),
      revision: Number(header.revision),
      index: Number(raftIndex),
      atMs: nowMs(),
    });
  }

  async function send(path: string, request: object) {
    const leader = await members.findLeader();
    await call(leader, path, request);
    await observe(leader, path);
  }

  const requests = {
    put: () => send('/kv/put', buildPut()),
    remove: () => send('/kv/deleterange', { key: pickKey() }),
    removePrefix: () => send('/kv/deleterange', { key: btoa('/b/'), range_end: btoa('/b0') }),
    transact: () =>
      send('/kv/txn', {
        compare: [{ key: pickKey(), version: 0 }],
        success: [{ request_put: buildPut() }, { request_put: buildPut(btoa('/transacted')) }],
        failure: [{ request_delete_range: { key: pickKey() } }],
      }),
    async lease() {
      const ID = ++serial;
      await send('/lease/grant', { ID, TTL: 86_400 });
      await send('/kv/put', { ...buildPut(), lease: ID });
    },
    async revoke() {
      const [ID] = getLast().leases;
      if (ID !== undefined) await send('/lease/revoke', { ID });
    },
    async changeUser() {
      const name = `user-${random.below(3)}`;
      if (getLast().users.includes(name)) await send('/auth/user/delete', { name });
      else await send('/auth/user/add', { name, password: name });
    },
    async compact() {
      const revision = getLast().revision - random.below(2);
      if (revision <= compacted) return;
      compacted = revision;
      await send('/kv/compaction', { revision, physical: true });
    },
  };

  return {
    seen,
    send,
    put: requests.put,
    sendAny: () => (random.chance(0.3) ? requests.put() : random.pick(Object.values(requests))()),

    async addUsers() {
      await send('/auth/role/add', { name: 'root' });
      for (const name of ['root', 'guest']) await send('/auth/user/add', { name, password: name });
      await send('/auth/user/grant', { user: 'root', role: 'root' });
    },

    /** The log also has the refused write, which a replay must refuse again. */
    async writeWithAuth() {
      const leader = await members.findLeader();
      const logIn = async (name: string) => (await call(leader, '/auth/authenticate', { name, password: name })).token;
      await call(leader, '/auth/enable');
      await call(leader, '/kv/put', buildPut(), await logIn('guest')).catch((error) => {
        if (!/permission denied/.test(error.message)) throw error;
      });
      const token = await logIn('root');
      await call(leader, '/kv/put', buildPut(), token);
      await observe(leader, '/kv/put', token);
      await call(leader, '/auth/disable', {}, token);
    },
  };
}

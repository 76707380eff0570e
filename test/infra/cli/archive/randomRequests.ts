/** Sends random requests to a real etcd, and compares the replay of its log with its keys after each one. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { clientUrl } from '#model/dns/addresses.ts';
import { applyEntry, type Change } from '#storage/apply/apply.ts';
import { prefixRange } from '#storage/apply/requests.ts';
import { readState } from '#storage/apply/state.ts';
import { bytesIn, field, fieldsOf, idIn, numberIn } from '#storage/protobuf/wire.ts';
import { parseEntryPlace } from '#storage/wal/records.ts';
import { GrpcError, grpcMessage } from '../../../../agent/clients/etcd/grpc.ts';
import { newFolder } from '../../../folders.ts';
import { expectLabelled } from '../../../jest/expectations.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';
import { encoded, type NamedEtcd, startNamedEtcd } from './namedEtcd.ts';

type Request = readonly [client: string | null, method: string, request?: Buffer];

const keys = ['a', 'a/1', 'a/2', 'a/\xff', 'b', 'b\0', 'c/\n', '\xff'];
const values = ['', 'x', 'y', 'x'.repeat(16), `${'x'.repeat(40)}1`, `${'x'.repeat(40)}2`];
const leases = [1n, 2n ** 62n + 1n, 2n ** 62n + 2n];

export function* randomRequests(seed: number, version: string, revision: () => number): Generator<Request, never> {
  let last = seed;
  function below(count: number): number {
    last = (last * 48_271) % (2 ** 31 - 1);
    return last % count;
  }
  const any = <Item>(...items: readonly Item[]) => items[below(items.length)] as Item;
  const rarely = <Item>(item: Item, oneOf = 8) => (below(oneOf) === 0 ? item : null);
  const some = (most: number, make: () => Buffer) => Array.from({ length: below(most + 1) }, make);
  const range = () =>
    rarely(any(['a/', 'a0'], ['a', 'b'], ['a', 'c'], ['b', 'd'], ['b', '\0']), 3) ?? [any(...keys), ''];
  const deletion = () => encoded(...range(), rarely(1));
  const [user, role] = [() => any('ann', 'bob'), () => any('one', 'two')];
  const isOld = version < '3.3';

  /** @param mayKeep etcd panics if a transaction keeps the value of a key that it has deleted */
  function put(mayKeep = true): Buffer {
    const key = any(...keys);
    const [keepsValue = null, keepsLease = null] = mayKeep || key < 'b' ? [rarely(1), rarely(1)] : [];
    const lease = keepsLease ? null : rarely(any(...leases), 3);
    return encoded(key, keepsValue ? null : any(...values), lease, rarely(1), keepsValue, keepsLease);
  }
  function comparison(): Buffer {
    const [target, [key = '', end = '']] = [below(isOld ? 4 : 5), range()];
    const recent = any(0, revision() - below(6));
    const operand = [below(3), recent, recent, Buffer.from(any(...values)), any(0n, ...leases)][target] ?? 0;
    return Buffer.concat([encoded(below(4), target, key), field(4 + target, operand), field(64, Buffer.from(end))]);
  }
  function operation(depth: number): Buffer {
    if (!isOld && depth < 2 && rarely(true)) return field(4, transaction(depth + 1));
    const read = encoded(...range(), null, rarely(revision() + 2 - below(30)));
    return any(field(1, read), field(2, put(false)), field(2, put(false)), field(3, deletion()));
  }
  const transaction = (depth = 0): Buffer =>
    Buffer.concat([
      ...some(2, () => field(1, comparison())),
      ...some(3, () => field(2, operation(depth))),
      ...some(1, () => field(3, operation(depth))),
    ]);
  function ofClient(): Request {
    const client = rarely(true, 20) ? null : any('root', user(), user());
    const lease: Request = rarely<Request>([client, 'Lease/LeaseRevoke', encoded(any(...leases))], 2) ?? [
      client,
      'Lease/LeaseGrant',
      encoded(3_600, any(...leases)),
    ];
    const simple = rarely<Request>([client, 'KV/DeleteRange', deletion()], 4) ?? [client, 'KV/Put', put()];
    return rarely(lease) ?? any<Request>(simple, [client, 'KV/Txn', transaction()]);
  }
  function ofOperator(): Request {
    const client = rarely('ann') ?? 'root';
    const removal = any<Request>(
      [client, 'Auth/UserDelete', encoded(any(user(), 'nobody'))],
      [client, 'Auth/RoleDelete', encoded(role())],
      [client, 'Auth/UserRevokeRole', encoded(user(), role())],
      [client, 'Auth/UserChangePassword', encoded(user(), 'other')],
      [client, 'Auth/AuthDisable'],
    );
    const grant: Request = [client, 'Auth/RoleGrantPermission', encoded(role(), encoded(any(0, 1, 2, 2), ...range()))];
    return any<Request>(
      ...[removal, grant, grant, grant],
      [client, 'Auth/UserAdd', encoded(user(), 'password')],
      [client, 'Auth/RoleAdd', encoded(role())],
      [client, 'Auth/UserGrantRole', encoded(user(), role())],
      [client, 'Auth/RoleRevokePermission', encoded(role(), ...range())],
      rarely<Request>([client, 'Auth/AuthEnable'], 2) ?? ['root', 'KV/Compact', encoded(revision() - below(5))],
    );
  }
  for (;;) {
    for (let count = 0; count < 150; count++) yield rarely(ofOperator(), 6) ?? ofClient();
    yield ['root', 'Maintenance/Alarm', encoded(1, 7, 1)];
    for (let count = 0; count < 15; count++) yield ofClient();
    yield ['root', 'Maintenance/Alarm', encoded(2, 7, 1)];
  }
}

async function keysOf(etcd: NamedEtcd, address: string) {
  const found: Record<string, object> = {};
  const request = {
    method: '/etcdserverpb.KV/Range',
    message: encoded('\0', '\0'),
    timeoutMs: 30_000,
    newConnection: false,
  };
  const answer = await grpcMessage({ ...request, url: clientUrl(address, true), tls: await etcd.identityOf('root') });
  const fields = fieldsOf(answer, (number, value) => {
    if (number !== 2) return;
    const one = fieldsOf(value as Buffer);
    const [created, modified, version] = [2, 3, 4].map((at) => numberIn(one, at));
    const lease = idIn(one, 6).toString(16).padStart(16, '0');
    found[bytesIn(one, 1).toString('latin1')] = {
      created,
      modified,
      version,
      valueBytes: bytesIn(one, 5).length,
      lease,
    };
  });
  return { revision: numberIn(fieldsOf(bytesIn(fields, 1)), 3), keys: found };
}

export async function expectExactReplay(version: string, count: number, seed: number): Promise<void> {
  const address = ownAddress(1);
  const etcd = await startNamedEtcd(version, address);
  onTestFinished(etcd.stop);
  await etcd.enableAuth();
  await etcd.call('root', 'Auth/AuthDisable');
  const file = join(newFolder(), 'db');
  async function load() {
    const { index } = await etcd.status();
    writeFileSync(file, await etcd.snapshot());
    return readState(file, index);
  }
  let state = await load();
  const requests = randomRequests(seed, version, () => state.revision);
  const seen = new Set<string>();
  let unknown = 0;
  for (let number = 1; number <= count; number++) {
    const request = requests.next().value;
    const answer = await etcd.call(...request).then(
      () => 'accepted',
      (error: Error) => (error instanceof GrpcError ? error.message : Promise.reject(error)),
    );
    const changes: Change[] = [];
    const entries = (await etcd.newEntries()).filter((entry) => parseEntryPlace(entry).index > state.index);
    if (!entries.every((entry) => applyEntry(state, entry, (change) => changes.push(change)))) {
      unknown++;
      state = await load();
    }
    const about = `seed ${seed}, request ${number} of ${request[0]}: ${request[1]} ${request[2]?.toString('hex')}: ${answer}`;
    const replayed = [...state.keys.within(prefixRange(''))].map((key) => [key, state.keys.get(key)]);
    expectLabelled({ revision: state.revision, keys: Object.fromEntries(replayed) }, about).toEqual(
      await keysOf(etcd, address),
    );
    for (const { kind, outcome, client } of changes) {
      seen.add(outcome === 'applied' ? kind : outcome);
      if (kind !== 'lease-end') expectLabelled(client, about).toBe(request[0] ?? '');
      if (!['applied', 'attempted', 'comparison failed'].includes(outcome))
        expectLabelled(answer, about).not.toBe('accepted');
    }
    if (number % 80 > 0) continue;
    // Only a request that races with a change of the users would reveal a wrong count.
    const before = state.users.revision;
    state = await load();
    expectLabelled(before, about).toBe(state.users.revision);
  }
  const refusals = ['comparison failed', 'permission denied', 'no space', 'lease not found', 'key not found'];
  expect([...seen]).toEqual(expect.arrayContaining(['create', 'update', 'delete', 'lease-end', ...refusals]));
  expectLabelled(unknown / count, 'share of unknown outcomes').toBeLessThan(0.04);
}

/** The list of revoked certificates that etcd finds when it starts. revocationList.slow.test.ts has etcd read it. */
import { mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import { nothingTakenBack } from '#model/security/takenBack.ts';
import { createClientAccess } from '../../../../agent/duties/certificates/clientAccess.ts';
import { encodeRevocationList, isWholeList } from '../../../../agent/duties/certificates/revocationList.ts';
import { markersOnRoot } from '../../../../agent/host/markers.ts';
import { newFolder } from '../../../folders.ts';
import { contextWith } from '../context.ts';

const serial = '5f3a9c0e1b7d42688a1c3e5f7092b4d6';
const revocation = { revoked: [{ serial, notAfter: '2100-01-01' }] };

let layout: { state: string; tls: string };
let file: string;

beforeEach(() => {
  layout = { state: newFolder(), tls: newFolder() };
  file = join(layout.tls, 'revoked.crl');
  markersOnRoot(layout.state).ran.write('earlier');
});

/** @param revocations null: the table does not answer */
function startAgent(revocations: readonly object[] | null) {
  const readRevocations = async () => revocations ?? Promise.reject(new Error('no answer'));
  const record = { access: async () => null, readRevocations };
  return createClientAccess(contextWith({ layout, record, volume: { use: (work: () => unknown) => work() } }));
}

async function startEtcd(revocations: readonly object[] | null, before = nothingTakenBack): Promise<string> {
  const access = await startAgent(revocations).prepareStart('3.6.0', before);
  if ('hold' in access) return 'held';
  if (access.flags.length === 0) return 'without a list';
  const list = readFileSync(file);
  if (!isWholeList(list)) return 'refuses everyone';
  return list.includes(serial, 0, 'hex') ? 'refuses the key' : 'empty list';
}

test.each([[[]], [null]])('a member starts with an empty list if the table answers %j', async (revocations) => {
  expect(await startEtcd(revocations)).toBe('empty list');
});

test.each([
  ['missing', () => rmSync(file)],
  ['cut short', () => truncateSync(file, 20)],
  ['zeroed at its end', () => writeFileSync(file, readFileSync(file).fill(0, 20))],
  ['zeroed', () => writeFileSync(file, Buffer.alloc(readFileSync(file).length))],
])('without the table, a list that is %s has the revocations since the last start again', async (_, damage) => {
  await startEtcd([]);
  await startAgent([revocation]).refresh(nothingTakenBack);
  damage();
  expect(await startEtcd(null)).toBe('refuses the key');
  damage();
  await expect(startAgent(null).refresh(nothingTakenBack)).rejects.toThrow('no answer');
  expect(readFileSync(file).includes(serial, 0, 'hex')).toBe(true);
});

test('without the table, a member waits if it has lost a list that an agent of 2.0 wrote', async () => {
  await startEtcd([]);
  rmSync(file);
  expect(await startEtcd(null, { withdrawals: 0, revocations: 1 })).toBe('held');
});

test('without the table, a member keeps the revocations that an agent of 2.0 has added', async () => {
  await startEtcd([]);
  writeFileSync(file, encodeRevocationList([serial]));
  expect(await startEtcd(null)).toBe('refuses the key');
});

test('a new agent follows the withdrawals also if the volume is full', async () => {
  await startEtcd([revocation]);
  mkdirSync(`${file}.new`);
  const access = startAgent([revocation]);
  await access.refresh(nothingTakenBack);
  expect(access.current()).toEqual({ withdrawals: 0, revocations: 1 });
});

test('without the table, a new member waits', async () => {
  layout.state = newFolder();
  expect(await startEtcd(null)).toBe('held');
});

test.each([
  [[], 'without a list'],
  [[revocation], 'held'],
])('if the list cannot be written, a member with the revocations %j starts %s', async (revocations, expected) => {
  mkdirSync(`${file}.new`);
  expect(await startEtcd(revocations)).toBe(expected);
});

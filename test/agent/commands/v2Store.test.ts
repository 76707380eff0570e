import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { checkV2Store, deleteV2Keys } from '../../../agent/commands/v2Store.ts';
import { inFakeTime } from '../../fakes/time.ts';
import { type Answers, fakeEtcd } from '../etcdStub.ts';
import { contextWith, put, putSnapshot, versionOf } from './fakeMember.ts';
import { fault } from './upgradeWorld.ts';

const numbered = (count: number) => Array.from({ length: count }, (_, index) => `/k${index + 1}`);

/** @param script of etcdutl; null: the release has none */
async function checked(version: string, script: string | null, keys: readonly string[] = []) {
  const context = contextWith({
    disk: { member: () => ({ version }) },
    install: async (): Promise<string> =>
      script === null ? tool : put(tool, `#!/bin/sh\necho "$*" >> "$0.calls"\n${script}\n`, 0o700),
  });
  const tool = join(context.layout.releases, version, 'etcdutl');
  putSnapshot(context, 1, keys);
  const ended = await inFakeTime(() => checkV2Store(context));
  const calls = existsSync(`${tool}.calls`) ? readFileSync(`${tool}.calls`, 'utf8').trim().split('\n') : [];
  for (const call of calls) expect(call).toBe(`check v2store --data-dir=${context.layout.dataDir}`);
  return { ...ended, calls: calls.length };
}

const custom = 'printf "first\\ndetected custom content" >&2; exit 1';
const notEmpty = (text: string) => fault('V2StoreNotEmpty', text);

test.each<[string, Parameters<typeof checked>, object, number, number]>([
  ['passes for an empty store', ['3.5.36', ''], { member: 'i-1' }, 1, 0],
  ['is skipped from 3.6 on', ['3.6.0', custom], { member: 'i-1' }, 0, 0],
  ['needs etcdutl', ['3.5.36', null], fault('ReleaseUnavailable', 'does not contain etcdutl'), 0, 0],
  ['names 20 keys', ['3.5.36', custom, numbered(21)], notEmpty('/k20 (etcdutl: detected custom content)'), 1, 0],
  ['fails after three other errors', ['3.5.36', 'exit 1'], notEmpty('which keys (etcdutl: Command failed'), 3, 2_000],
])('the check of the v2 store %s', async (_, given, outcome, calls, ms) => {
  expect(await checked(...given)).toEqual({ ...outcome, calls, ms });
});

async function deleted(answers: Answers, fencingToken = 7) {
  const { address, requests } = await fakeEtcd({ ...versionOf('3.5.36'), ...answers });
  const audited: object[] = [];
  const context = contextWith({
    address,
    fencingToken,
    record: { audit: async (one: object) => void audited.push(one) },
  });
  putSnapshot(context, 1, ['/k1', '/_hidden/a']);
  const ended = await inFakeTime(() => deleteV2Keys(context));
  return { ...ended, audited, paths: requests.flatMap((one) => /^DELETE \/v2\/keys(.*)\?/.exec(one)?.[1] ?? []) };
}

const listing = (count: number) => ({ 'GET /v2/keys/': { node: { nodes: numbered(count).map((key) => ({ key })) } } });

test('the agent deletes listed and hidden v2 keys, and reports 50 of them', async () => {
  expect(await deleted(listing(48))).toMatchObject({
    paths: [...numbered(48), '/_etcd-appliance', '/_self_maintenance_lock', '/_hidden'],
    deleted: { length: 50, 0: '/k1' },
    audited: [{ what: '51 keys of the v2 store deleted recursively' }],
  });
});

test.each<[string, Answers, number, object]>([
  ['without the lock', listing(1), 6, { fault: 'StaleToken' }],
  ['if the v2 API is off', {}, 7, fault('CommandFailed', 'does not serve the v2 API')],
])('no v2 key is deleted %s', async (_, answers, token, outcome) => {
  expect(await deleted(answers, token)).toMatchObject({ ...outcome, paths: [], audited: [] });
});

test('long keys leave room in the result, the audit entry and the cause', async () => {
  const keys = numbered(50).map((key) => key.padEnd(10_000, 'x'));
  const { paths, ...reported } = await deleted({ 'GET /v2/keys/': { node: { nodes: keys.map((key) => ({ key })) } } });
  const refusal = await checked('3.5.36', custom, keys);
  expect(paths).toEqual(expect.arrayContaining(keys));
  expect(refusal).toMatchObject(notEmpty('/k1xxx'));
  expect(JSON.stringify([reported, refusal]).length).toBeLessThan(24_000);
});

/** A plan offers only releases that can be installed. */

import { Readable } from 'node:stream';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { formatFinding } from '#model/reports/findings.ts';
import { latestPatch } from '#model/versions/minors.ts';
import type { Survey } from '../../../agent/protocol.ts';
import type { UpgradeFacts } from '../../../tasks/upgrade/decide/upgradeFacts.ts';
import { planUpgrade } from '../../../tasks/upgrade/decide/upgradePlan.ts';
import { addObtainableReleases } from '../../../tasks/upgrade/obtainableReleases.ts';
import type { CheckedUpgrade } from '../../../tasks/upgrade/tasks.ts';
import { partly } from '../../partly.ts';
import { nameArchive, storageHost, useGitHub } from '../../releases/gitHub.ts';
import { surveyOf } from '../cluster/decide/surveys.ts';
import { openTasksAws, type TasksAws } from '../localTasks.ts';

const bucket = 'own-bucket';
const gitHub = useGitHub();
let aws: TasksAws;
const store = () => aws.localAws.services.s3.store;

beforeAll(async () => {
  aws = await openTasksAws({ BUCKET: bucket, CLUSTER: 'etcd' });
  store().createBucket(bucket);
});
afterEach(() => {
  for (const { key } of store().list(bucket, '', '', 100)) store().delete(bucket, key);
});
afterAll(() => aws.close());

async function upload(version: string, arch = 'amd64', suffixes = ['', '.sha256']) {
  for (const suffix of suffixes)
    await store().put(bucket, `releases/${nameArchive(version, arch)}${suffix}`, Readable.from([Buffer.from('x')]));
}

/** Returns the source of each release with the plan's warnings, or the refusal. */
async function plan(version: string, input: Partial<CheckedUpgrade>, survey: Partial<Survey> = {}, records = {}) {
  const surveys = ['i-1', 'i-2', 'i-3'].map((id) => surveyOf(id, { version }, { releases: [version], ...survey }));
  const cluster = partly<UpgradeFacts>({ surveys, groups: [], upgrade: null, bootstrap: null, lock: null, ...records });
  const request = partly<CheckedUpgrade>({ action: 'upgrade', strategy: 'inPlace', v2Keys: 'keep', ...input });
  const planned = planUpgrade(await addObtainableReleases(cluster, request), request, 'etcd');
  if (planned.verdict === 'refused') return { refusal: planned.reasons.map(formatFinding).join() };
  const { releases, warnings = [] } = planned.plan;
  return { sources: releases.map((release) => `${release.version} ${release.from}`), warnings: warnings.join() };
}

test('the way from 2.2 to 3.0 needs no upload', async () => {
  for (const version of ['2.3.8', '3.0.17']) gitHub.publish(version);
  expect(await plan('2.2.5', { to: '3.0.17' })).toMatchObject({ sources: ['2.3.8 official', '3.0.17 official'] });
});

test('a refusal names all releases that need an upload, and the plan passes after it', async () => {
  for (const version of ['3.0.17', '3.2.31']) gitHub.publish(version);
  const { refusal } = await plan('2.3.7', { to: '3.2.31' });
  expect(refusal).toMatch(/etcd 3.1.20 .*etcd 3.2.31 .*v3.2.31\/SHA256SUMS: HTTP 404.*s3:\/\/own-bucket\/releases\//s);
  expect(refusal).not.toContain('3.0.17');
  for (const version of ['3.1.20', '3.2.31']) await upload(version);
  expect(await plan('2.3.7', { to: '3.2.31' })).toMatchObject({
    sources: ['3.0.17 official', '3.1.20 bucket', '3.2.31 bucket'],
  });
});

test('a refusal also names the patch that a hop needs first, and the stop of a downgrade', async () => {
  await upload('3.5.31');
  expect((await plan('3.5.16', { to: '3.6.17' })).refusal).toMatch(RegExp(`${latestPatch('3.5')} .*3.6.17 `));
  expect((await plan('3.7.4', { to: '3.5.36' })).refusal).toMatch(RegExp(`${latestPatch('3.6')} .*3.5.36 `));
});

test.each(['github.com', storageHost])('a failure of %s is not called a missing release', async (host) => {
  gitHub.publish(latestPatch('3.5'));
  gitHub.faults.set(host, (response) => response.writeHead(503).end());
  const [exact, minor] = await Promise.all([latestPatch('3.5'), '3.5'].map((to) => plan('3.5.31', { to })));
  for (const text of [exact?.refusal, minor?.warnings]) {
    expect(text).toMatch(RegExp(`https://${host}/\\S+: HTTP 503`));
    expect(text).not.toMatch(/not published|not available|no known/);
  }
});

test('only an archive for the members, with its checksum, counts', async () => {
  await upload('3.5.999');
  await upload('3.5.999', 'arm64', ['']);
  gitHub.publish('3.5.999', 'etcd', ['amd64']);
  expect((await plan('3.5.31', { to: '3.5.999' }, { arch: 'arm64' })).refusal).toContain('arm64.tar.gz: HTTP 404');
  gitHub.publish('3.5.999');
  expect(await plan('3.5.31', { to: '3.5.999' }, { arch: 'arm64' })).toMatchObject({ sources: ['3.5.999 official'] });
});

test('new instances need a source of what the members have installed, also of the release that they join with', async () => {
  const installed = { releases: ['2.3.6', '3.0.16'] };
  expect(await plan('2.3.6', { to: '3.0.16' }, installed)).toMatchObject({ sources: ['3.0.16 installed'] });
  expect((await plan('2.3.6', { to: '3.0.16', strategy: 'replace' }, installed)).refusal).toMatch(/2.3.6 .*3.0.16 /);
});

test('a rollback sends no request to GitHub', async () => {
  let requests = 0;
  gitHub.faults.set('github.com', (response) => response.writeHead(503).end(String(++requests)));
  const hop = { from: '3.5.35', to: '3.5.36' };
  const halted = { lock: { holder: 'halted' }, upgrade: { ...hop, strategy: 'replace', done: [], current: hop } };
  const { sources } = await plan(hop.to, { action: 'rollBack', to: '' }, { releases: [hop.from, hop.to] }, halted);
  expect([sources, requests]).toEqual([['3.5.35 installed'], 0]);
});

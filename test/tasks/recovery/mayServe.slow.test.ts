/** RecoverCluster does not take a failed or rejected read for a cluster that is down. */
import { beforeEach, expect, test } from '@jest/globals';
import { beginRecovery } from '../../../tasks/recovery/cluster/members.ts';
import { handler } from '../../../tasks/recovery/planning/planRecovery.ts';
import { at, deny, execution, fault, instance, lock, member, now, one, record, three, two } from '../localCluster.ts';
import { part, shortArchive, useLocalArchive } from './localArchive.ts';

useLocalArchive();
const all = [one, two, three];
beforeEach(async () => {
  await shortArchive();
  await record(Object.fromEntries(all.map((name) => [`started#${name}`, {}])));
});

const plan = (more: object = {}) =>
  handler({ execution, request: { action: 'recover', to: null, confirm: null, stopped: [], dryRun: false, ...more } });
const failing = (error: string, code = 'requestFailed') => ({
  seesNoLeader: undefined,
  address: '10.0.0.1',
  transport: 'tls',
  health: { verdict: 'converging', reasons: [`a read and write failed: ${error}`], codes: [code] },
});
const rejected = failing('permission denied (auth is on: ...)', 'authRejected');
const noteVoters = () => record({ [`log#${one}`]: { lastIndex: 3, voters: all, readAt: now } });

test.each([
  ['auth rejects the agents', rejected, /Agents without etcd user.* at https:\/\/10.0.0.1:2379/],
  ['their certificates have ended', failing('certificate has expired'), /certificate has expired/],
  ['their reads time out', failing('timed out'), /timed out/],
])('members are replaced only with a confirmation if %s', async (_what, description, reason) => {
  for (const name of all) member(name, description);
  await noteVoters();
  for (const request of [{}, { dryRun: true }, { confirm: 'another' }]) {
    const refusal = await plan(request).catch((error: Error) => error);
    expect(refusal).toMatchObject(fault('PreflightFailed', `${all.join(', ')} may be serving clients`));
    expect(String(refusal)).toMatch(reason);
  }
  const confirmed = await plan({ confirm: 'etcd' });
  expect(confirmed).toMatchObject({ members: all, steps: expect.arrayContaining([expect.stringMatching(reason)]) });
  await record({ lock });
  const held = { execution, token: lock.token, leaseSeconds: 60 };
  expect(await beginRecovery({ ...held, plan: confirmed })).toMatchObject({ members: all });
});

test('a single member may be serving while its voters are unknown', async () => {
  member(one, rejected);
  await expect(plan()).rejects.toThrow('may be serving');
});

const members = all.map((name) => ({ name, isLearner: false }));
test.each<[string, object, object]>([
  ['see no leader', {}, {}],
  ['do not run', { etcd: { pid: null } }, { ...rejected, etcd: { pid: null } }],
  ['exit repeatedly', { ...failing('refused'), phase: 'crashLooping' }, {}],
])('no confirmation is needed if two of three members %s', async (_what, second, third) => {
  member(one, rejected);
  member(two, second);
  member(three, third);
  await noteVoters();
  expect(await plan()).not.toHaveProperty('mayServe');
});

test.each<[string, object]>([
  ['its own list', { member: { members } }],
  ['its agent', { problems: [{ heading: 'quorum-permanently-lost' }] }],
])('no confirmation is needed if the only member left has no quorum according to %s', async (_what, more) => {
  member(one, { ...failing('timed out'), ...more });
  const stateReason = `User initiated (${at(24).slice(0, 19).replace('T', ' ')} GMT)`;
  for (const name of [two, three]) instance(name, 'terminated', { stateReason, terminatedAt: now });
  expect(await plan()).toMatchObject({ members: [one] });
});

test('an error of S3 does not replace the release of the log with that of the backup', async () => {
  member(one);
  await part(31, 40, 30, { etcdVersion: '3.6.99' });
  deny('s3', /\d\.gz$/);
  await expect(plan()).rejects.toMatchObject({ name: 'AccessDenied' });
});

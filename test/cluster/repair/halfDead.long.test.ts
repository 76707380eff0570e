/** Members that run but hardly serve: an expired certificate, and a leader with a slow disk or an agent that hangs. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import type { Description } from '../../../agent/protocol.ts';
import type { KeyAndCertificate } from '../../tasks/certificates/testAuthority.ts';
import { ownAuthority } from '../support/authority.ts';
import { createdCluster, statusOf, type TestCluster, within } from '../support/cluster.ts';
import { leaderFirst, type Member, settled } from '../support/group.ts';
import { layoutOf } from '../support/instanceFiles.ts';
import { type SlowDisk, slowDown, whyNoSlowDisks } from './slowDisks.ts';

const dayMs = 86_400_000;
/** Agents renew certificates once a minute. */
const withinMs = 180_000;
const why = whyNoSlowDisks();
if (why !== null) process.stderr.write(`Slow disks are not tested: ${why}\n`);

let cluster: TestCluster;
let slow: SlowDisk | null = null;
beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd: latestPatch('3.5'), tls: true });
});
afterAll(async () => {
  await slow?.end();
  await cluster?.close();
});

const until = (what: string, { address }: Member, is: (status: Description) => unknown) =>
  within(withinMs, what, async () => {
    const status = await statusOf(address);
    return status !== null && is(status) ? status : null;
  });
const problemOf = ({ problems }: Description, heading: string) =>
  problems.find((problem) => problem.heading === heading)?.text ?? '';

test('an agent reports a certificate that it cannot renew, and the member is unhealthy after its expiry', async () => {
  const [member, other] = (await settled(cluster, 3)) as [Member, Member, Member];
  const { instanceId, address } = member;
  const authority = await ownAuthority(cluster);
  const issue = (daysAgo: number) =>
    authority.issue('server', { instanceId, address, domain: 'etcd.etcd.internal' }, Date.now() - daysAgo * dayMs);
  // Certificates are valid for seven days.
  const [ending, ended] = [await issue(5), await issue(8)];
  const { tls } = layoutOf(cluster, instanceId);
  const install = ({ key, certificate }: KeyAndCertificate) => {
    writeFileSync(join(tls, 'server.key'), key);
    writeFileSync(join(tls, 'server.crt'), certificate);
  };
  const refusal = cluster.localAws.services.disturbances.add({
    service: 'kms',
    kind: 'error',
    code: 'DisabledException',
    statusCode: 400,
    message: 'the key is disabled',
  });

  install(ending);
  const warned = await until('the agent reports the time of the expiry', member, (status) =>
    problemOf(status, 'certificates-not-renewed'),
  );
  expect(problemOf(warned, 'certificates-not-renewed')).toMatch(
    new RegExp(`^the certificates of ${instanceId} expire at .*DisabledException: the key is disabled`),
  );

  install(ended);
  await until('the member is unhealthy', member, ({ health }) =>
    JSON.stringify(health).includes('certificate has expired'),
  );
  await until('the agent reports the cause', member, (status) =>
    problemOf(status, 'certificates-not-renewed').includes('refuses new connections'),
  );
  expect((await statusOf(other.address))?.problems).toEqual([]);

  refusal.remove();
  await until(
    'the member is healthy without problems',
    member,
    ({ health, problems }) => health.verdict === 'healthy' && problems.length === 0,
  );
});

(why === null ? test : test.skip)(
  'a leader whose fsync takes 0.7 s transfers the leadership and reports its disk',
  async () => {
    const members = await settled(cluster, 3);
    const [leader] = leaderFirst(members);
    slow = await slowDown(leader.status?.etcd.pid ?? 0, 700);
    const handedOver = (status: Description) =>
      problemOf(status, 'slow-disk').includes('the leadership was transferred to');
    const text = problemOf(await until('the agent reports the new leader', leader, handedOver), 'slow-disk');
    expect(text).toContain(`the disk of ${leader.instanceId} is slow`);
    const successor = members.find(({ instanceId }) => text.includes(`transferred to ${instanceId}`)) as Member;
    await until('the reported member leads', successor, ({ member }) => member?.isLeader);

    await slow.end();
    slow = null;
    await until('the report is withdrawn', leader, ({ problems }) => problems.length === 0);
    expect((await statusOf(successor.address))?.member?.isLeader).toBe(true);
  },
);

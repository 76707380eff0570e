/** `etcd-appliance status` reports a fault of the whole cluster as one problem. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createEtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { exchangeWithEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import { createdCluster, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, problemsNow } from '../support/commands.ts';
import { settled } from '../support/group.ts';

const etcd = latestPatch('3.5');
let cluster: TestCluster;
let address: string;

beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd });
  keepEndpoints(cluster);
  address = (await settled(cluster, 3))[0]?.address ?? '';
  await noProblems();
});
afterAll(() => cluster?.close());

const noProblems = () => within(120_000, 'no problems', async () => (await problemsNow(cluster)).length === 0);

/** Waits until this is the only problem, and returns its text. */
function onlyProblem(heading: string): Promise<string> {
  return within(60_000, heading, async () => {
    const problems = await problemsNow(cluster);
    if (problems.length === 1 && problems[0]?.heading === heading) return problems[0].text;
    throw new Error(JSON.stringify(problems));
  });
}

async function post(path: string, body: object, token?: string): Promise<Record<string, string>> {
  const headers = { 'content-type': 'application/json', ...(token !== undefined && { authorization: token }) };
  const request = { address, method: 'POST', path: `/v3${path}`, headers, timeoutMs: 10_000 };
  const answer = await exchangeWithEtcd({ ...request, body: JSON.stringify(body) });
  if (answer.status !== 200) throw new Error(`${path}: ${answer.body}`);
  return JSON.parse(answer.body) as Record<string, string>;
}

test('a CORRUPT alarm is one problem', async () => {
  const client = createEtcdClient({ address, version: etcd, timeoutMs: 5_000 });
  const [member] = (await client.members()).members;
  const alarm = { memberId: member?.id ?? '', alarm: 'CORRUPT' };
  const memberID = BigInt(`0x${alarm.memberId}`).toString();
  await post('/maintenance/alarm', { action: 'ACTIVATE', memberID, alarm: 'CORRUPT' });
  expect(await onlyProblem('data-marked-as-corrupt')).toMatch(/^writes are refused: CORRUPT/);
  expect(await client.alarms()).toEqual([alarm]);
  await client.disarm(alarm);
  await noProblems();
});

test('authentication without a user for the agents is one problem', async () => {
  const user = { name: 'root', password: 'secret' };
  await post('/auth/user/add', user);
  await post('/auth/user/grant', { user: 'root', role: 'root' });
  await post('/auth/enable', {});
  expect(await onlyProblem('agents-without-etcd-user')).toMatch(
    /^the agents have no access: etcd authentication is enabled/,
  );
  const { token } = await post('/auth/authenticate', user);
  await post('/auth/disable', {}, token);
  await noProblems();
});

test('a lost quorum is one problem that names the missing members', async () => {
  const [, ...stopped] = await settled(cluster, 3);
  const pids = stopped.map(({ status }) => status?.etcd.pid ?? 0);
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  try {
    const problems = await within(120_000, 'no leader', async () => {
      const found = await problemsNow(cluster);
      return found[0]?.heading === 'no-leader' && found.some(({ heading }) => heading === 'member-hung') && found;
    });
    for (const { instanceId } of stopped) expect(problems[0]?.text).toContain(instanceId);
    // The other problems are those of the stopped members.
    expect(problems.slice(1).map(({ heading }) => heading)).toEqual([
      'member-hung',
      ...stopped.map(() => 'member-not-healthy'),
    ]);
  } finally {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
  }
  await noProblems();
});

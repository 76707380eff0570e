/**
 * Interrupts RotateCertificateAuthority at each of its states, under load. rotateAuthority.long.test.ts interrupts it at
 * two states with real etcd.
 */

import { X509Certificate } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { presentToEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { warningsOf } from '../../../infra/cli/status/warnings/findWarnings.ts';
import { authorityName, deployGeneration, expectAuthorities } from '../support/authority.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, eventually, succeeds, type TestCluster, within } from '../support/cluster.ts';
import { readStatusHere } from '../support/console.ts';
import { entered, rotateAuthority, startAuthorityRotation, stopAt } from '../support/executions.ts';
import { updateGroup } from '../support/group.ts';
import { delayTask, eventOf, killLambdaOf } from '../support/lambdas.ts';
import { lockOf } from '../support/record.ts';
import { expectNoLoss, startTraffic, type Traffic } from '../support/traffic.ts';

const settings = { tls: true };
let cluster: TestCluster;
let app: TlsIdentity;
let traffic: Traffic;
let generation = 1;

function use(identity: TlsIdentity): void {
  app = identity;
  presentToEtcd(identity);
}

async function create(etcd: string): Promise<void> {
  cluster = await createdCluster({ members: 3, etcd, settings });
  use(await clientIdentity(cluster, 'app'));
  traffic = startTraffic({ cluster, etcd });
}

async function end(etcd: string): Promise<void> {
  try {
    await expectNoLoss(traffic, etcd, await cluster.members());
    expect(traffic.acknowledged.length).toBeGreaterThan(100);
  } finally {
    presentToEtcd(null);
    await cluster.close();
  }
}

async function completes(input: unknown): Promise<{ readonly certificates: string }> {
  const { output = '{}' } = await succeeds(rotateAuthority(cluster, input));
  return JSON.parse(output);
}

async function expectAll(trusted: readonly number[], signs: number, size = 3): Promise<void> {
  await expectAuthorities(cluster, app, trusted, signs, size);
  expect((await lockOf(cluster))?.holder).toBeUndefined();
}

/** Deploys another key and makes the clients trust its authority before a member uses it. */
async function nextGeneration(etcd: string): Promise<number> {
  generation++;
  await deployGeneration(cluster, { members: 3, etcd }, generation, settings);
  use({ ...app, authorities: (await completes({})).certificates });
  return generation;
}

interface State {
  readonly name: string;
  /** Null if the state runs ReconfigureMembers. */
  readonly task: string | null;
}
const states: readonly State[] = [
  { name: 'Read the authorities', task: 'readAuthorities' },
  { name: 'Plan the rotation', task: 'planAuthorityRotation' },
  { name: 'Take the operation lock', task: 'takeLock' },
  { name: 'Trust both authorities', task: 'moveAuthority' },
  { name: 'Make every member trust both authorities', task: null },
  { name: 'Sign with the target authority', task: 'moveAuthority' },
  { name: 'Renew every member certificate with the target authority', task: null },
  { name: 'Trust only the target authority', task: 'moveAuthority' },
  { name: 'Remove the other authority from every member', task: null },
  { name: 'Release the lock', task: 'releaseLock' },
];
const now = { sign: 'now', drop: 'now' } as const;

/**
 * Renews the client's certificate once the new authority signs. Runs during the execution, which then removes the old
 * authority.
 */
async function renewedClient(): Promise<void> {
  await within(200_000, 'the new authority signs', async () => {
    const { authorities, ...rest } = await clientIdentity(cluster, 'app');
    const fresh = { ...rest, authorities: app.authorities };
    if (new X509Certificate(fresh.certificate).issuer !== authorityName(generation)) return false;
    use(fresh);
    return true;
  });
}

/** Delays the next run of this state's task, so that the test can interrupt it. */
function delay({ task }: State): void {
  if (task !== null) delayTask(cluster.localAws, task, 1_000);
}

describe('RotateCertificateAuthority under load', () => {
  const etcd = latestPatch('3.5');
  beforeAll(() => create(etcd));
  afterAll(() => end(etcd));

  test('completes in new executions after a stop at each of its states', async () => {
    const wanted = await nextGeneration(etcd);
    const renewed = renewedClient();
    // Otherwise ReconfigureMembers, if nothing is left to do, ends before the test sees its state.
    const event = eventOf('chooseMemberToReconfigure');
    const rule = { service: 'dynamodb', event, kind: 'delay', delayMs: 500 } as const;
    const slow = cluster.localAws.services.disturbances.add(rule);
    for (const state of states) {
      delay(state);
      await stopAt(cluster, await startAuthorityRotation(cluster, now), state.name);
    }
    slow.remove();
    const { status, cause } = await rotateAuthority(cluster, now);
    await renewed;
    // The Lambda function of a stopped state still completes. After the last state nothing is left to do.
    if (status !== 'SUCCEEDED') expect(cause).toContain('is already the only trusted one');
    await expectAll([wanted], wanted);
  });

  test('succeeds although its Lambda function is killed at each state that has a task', async () => {
    const wanted = await nextGeneration(etcd);
    const renewed = renewedClient();
    const execution = await startAuthorityRotation(cluster, now);
    for (const state of states) {
      delay(state);
      await entered(cluster, execution, state.name);
      if (state.task !== null) await killLambdaOf(cluster.localAws, state.task);
    }
    await succeeds(cluster.ended(execution));
    await renewed;
    await expectAll([wanted], wanted);
  });

  test('that is abandoned in its last step is a warning of status, until a new execution completes it', async () => {
    const readWarnings = async () =>
      warningsOf(await readStatusHere(cluster)).flatMap(({ code, text }) =>
        code === 'ca-rotation-unfinished' ? text : [],
      );
    const wanted = await nextGeneration(etcd);
    const renewed = renewedClient();
    await stopAt(cluster, await startAuthorityRotation(cluster, now), 'Remove the other authority from every member');
    await completes({ action: 'abandon' });
    await renewed;
    expect(await readWarnings()).toEqual([expect.stringMatching(/unfinished.*still accept.*i-/)]);
    await completes({});
    await expectAll([wanted], wanted);
    expect(await readWarnings()).toEqual([]);
  });

  test('can be abandoned so that a new instance joins, and then completes in a new execution', async () => {
    const wanted = await nextGeneration(etcd);
    const renewed = renewedClient();
    const at = states.find(({ name }) => name === 'Renew every member certificate with the target authority') as State;
    await stopAt(cluster, await startAuthorityRotation(cluster, now), at.name);
    await updateGroup(cluster, { DesiredCapacity: 4 });
    await eventually('a new instance waits', async () =>
      (await cluster.members()).some(({ status }) => status?.phase === 'joining'),
    );
    await completes({ action: 'abandon' });
    await within(
      120_000,
      'four healthy members',
      async () => (await cluster.members()).filter(({ status }) => status?.member?.members.length === 4).length === 4,
    );
    await succeeds(rotateAuthority(cluster, now));
    await renewed;
    await expectAll([wanted], wanted, 4);
  });
});

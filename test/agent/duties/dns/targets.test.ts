/** The agent's use of a load balancer, against the API of the local AWS. */

import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { createAws } from '../../../../agent/clients/aws/aws.ts';
import type { Metadata } from '../../../../agent/clients/aws/metadata.ts';
import { reconcileDns } from '../../../../agent/duties/dns/clusterDns.ts';
import { awaitUnusedTarget } from '../../../../agent/duties/dns/drain.ts';
import { withTargets } from '../../../../agent/duties/dns/targets.ts';
import type { Dns } from '../../../../agent/duties/runtime/services/dns.ts';
import type { ClusterState } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { type LocalAws, openLocalAws } from '../../../../infra/local/aws/localAws.ts';
import { fakeOnly } from '../../../fakes/time.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

const arn = 'arn:aws:elasticloadbalancing:eu-west-1:123456789012:targetgroup/etcd/1';
const state = partly<ClusterState>({
  settings: { hostedZone: { id: 'Z1', name: 'etcd.internal' }, loadBalancer: { targetGroupArn: arn } },
  members: [knownMember('i-1'), knownMember('i-2')],
  instances: [1, 2].map((host) => ({ instanceId: `i-${host}`, address: `10.0.0.${host}` })),
  regions: [],
  version: '3.5.36',
  transport: 'tls',
});
const sick = { ...state, members: [knownMember('i-1', { healthy: false, reportsServing: false }), knownMember('i-2')] };
let localAws: LocalAws;
let dns: Dns;
let problems: object[];
let waitedMs: number;
let logged: unknown[];

beforeEach(async () => {
  localAws = await openLocalAws({ folder: newFolder() });
  const group = { arn, port: 2379, initialMs: 20_000, delayMs: 10_000, terminatesConnections: true, targets: [] };
  localAws.services.elb.groups.put(arn, group);
  const metadata = partly<Metadata>({ credentials: async () => localAws.credentials });
  const aws = createAws(metadata, 'eu-west-1', localAws.endpoint);
  const context = contextWith({
    identity: { address: '10.0.0.1' },
    aws,
    reports: { set: (_, [one], forMs) => void problems.push({ ...one, forMs }) },
    log: (_, fields) => void logged.push(fields),
  });
  dns = withTargets({ reconcile: async () => partly({ verdict: 'inSync' }) }, context);
  [problems, logged, waitedMs] = [[], [], 0];
  fakeOnly(['Date', 'performance']);
});
afterEach(async () => {
  jest.useRealTimers();
  await localAws.close();
});

const states = () =>
  localAws.services.elb.operations
    .DescribeTargetHealth({ TargetGroupArn: arn })
    .TargetHealthDescriptions.map(({ Target, TargetHealth }) => `${Target.Id} ${TargetHealth.State}`);

const drain = () =>
  awaitUnusedTarget(contextWith({ dns }), state, {
    untilMs: performance.now() + 300_000,
    async wait(ms) {
      waitedMs += ms;
      jest.advanceTimersByTime(ms);
    },
  });

test('a member waits for another healthy target, then until its own is unused, and registers again', async () => {
  await reconcileDns(dns, state);
  await reconcileDns(dns, state, { drained: 'i-1' });
  await drain();
  expect([states(), waitedMs]).toEqual([['10.0.0.2 healthy'], 21_000 + 120_000]);
  await reconcileDns(dns, state);
  expect(states()).toEqual(['10.0.0.2 healthy', '10.0.0.1 initial']);
});

test('a member is deregistered once it has not been healthy for 30 s without a break', async () => {
  for (const round of [state, state, sick, sick, sick, state, sick, sick, sick]) {
    await reconcileDns(dns, round);
    jest.advanceTimersByTime(10_000);
  }
  expect(states()).toContain('10.0.0.1 healthy');
  await reconcileDns(dns, sick);
  expect(states()).toContain('10.0.0.1 draining');
  expect(logged).toEqual([
    { register: ['10.0.0.1', '10.0.0.2'], deregister: [] },
    { register: [], deregister: ['10.0.0.1'] },
  ]);
});

test('if the API fails, DNS is still updated, the agent reports it, and a restart waits until its deadline', async () => {
  localAws.services.elb.groups.delete(arn);
  expect(await reconcileDns(dns, state)).toEqual({ verdict: 'inSync' });
  expect(problems).toEqual([
    {
      heading: 'load-balancer',
      code: 'namesNotUpdated',
      text: expect.stringContaining('TargetGroupNotFound'),
      forMs: 20_000,
    },
  ]);
  await drain();
  expect(waitedMs).toBe(300_000);
});

test.each([
  [29_999, 'draining'],
  [30_000, 'healthy'],
])(
  'only a pause of 30 s between two checks starts the 30 s again: after %i ms, the target is %s',
  async (ms, targetState) => {
    for (const [round, pauseMs] of [
      [state, 20_000],
      [sick, ms],
      [sick, 10_000],
      [sick, 0],
    ] as const) {
      await reconcileDns(dns, round);
      jest.advanceTimersByTime(pauseMs);
    }
    expect(states()).toContain(`10.0.0.1 ${targetState}`);
  },
);

test('the targets of unchanged members are read every 10 s, and never without a load balancer', async () => {
  jest.advanceTimersByTime(60_000);
  await reconcileDns(dns, state);
  localAws.services.elb.groups.delete(arn);
  await reconcileDns(dns, { ...sick, settings: partly({ hostedZone: state.settings.hostedZone }) });
  jest.advanceTimersByTime(9_999);
  await reconcileDns(dns, state);
  expect(problems).toEqual([]);
  jest.advanceTimersByTime(1);
  await reconcileDns(dns, state);
  expect(problems).toHaveLength(1);
});

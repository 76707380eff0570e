/** Deployments over a running cluster, as a client sees them that keeps its first endpoints and its certificate. */
import { once } from 'node:events';
import { connect } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { EtcdClusterProps } from '../../../infra/etcdCluster.ts';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import { stackOf } from '../../../infra/local/aws/cloudformation/stacks.ts';
import { newest as etcd } from '../../etcdVersions.ts';
import { prepareOwnApp } from '../../infra/cdk/ownApp.ts';
import { createdCluster, type TestCluster, testRegions, within } from '../support/cluster.ts';
import { replace } from '../support/group.ts';
import { assemblyOf, lastOfTwoZero } from '../support/olderSources.ts';
import { awaitRestartsForList } from '../support/restartsForList.ts';
import { expectNoLoss, startTraffic } from '../support/traffic.ts';

const app = prepareOwnApp();
const name = 'etcd.internal';
const regions = testRegions.map((region, index) => ({ region, members: 2 - index }));
let cluster: TestCluster;

const listZones = () => cluster.localAws.services.route53.zones.all();

/** Returns the addresses of the endpoints in all regions. Throws if one has none, or its certificate lacks the name. */
async function reachEndpoints(urls = cluster.outputs.ClientEndpoints ?? ''): Promise<readonly string[]> {
  const { certificate: cert, key, authorities: ca } = cluster.identity ?? {};
  const reached = cluster.localAws.regions().flatMap(({ services }) =>
    urls.split(',').map(async (url) => {
      const { hostname: servername, port } = new URL(url);
      const [host] = services.dns.addressesOf(servername);
      if (host === undefined) throw new Error(`${servername} has no address`);
      const socket = connect({ host, port: Number(port), servername, cert, key, ca });
      await once(socket, 'secureConnect').finally(() => socket.destroy());
      return host;
    }),
  );
  return Promise.all(reached);
}

async function expectRefusal(deploy: () => Promise<unknown>, reason: string): Promise<void> {
  const { context } = cluster.localAws;
  const listResources = () =>
    createdResources(context).flatMap(({ stackName, physicalId, properties }) =>
      stackName === 'Shop' ? [] : { physicalId, properties },
    );
  const before = listResources();
  await expect(deploy()).rejects.toThrow(new RegExp(`^Preflight.*${reason}`));
  expect(stackOf(context, 'etcd-etcd')?.status).toBe('UPDATE_ROLLBACK_COMPLETE');
  expect(new Set(listResources())).toEqual(new Set(before));
  await reachEndpoints();
}

describe.each([
  { where: 'one region', members: 3, placed: { members: 3 } },
  { where: 'two regions', members: [2, 1], placed: { regions } },
] as const)('a cluster that release 2.0 has created in $where', ({ members, placed }) => {
  const settings = { etcdVersion: etcd, recordTtlSeconds: 1, ...placed };
  const deploy = (props: EtcdClusterProps, stage = '', noRollback = false) =>
    cluster.localAws.deploy(app.synthesize({ ...settings, ...props }, stage), { noRollback });
  const deployMoved = (props: EtcdClusterProps) => deploy({ formerStages: [''], ...props }, 'Production');
  let id: string;

  beforeAll(async () => {
    cluster = await createdCluster({ members, etcd, tls: true, assembly: assemblyOf(lastOfTwoZero, settings) });
    await within(60_000, 'the endpoints', () => reachEndpoints());
    id = listZones()[0]?.id ?? '';
  });
  afterAll(() => cluster?.close());

  test("refuses another zone, and the id of the stack's zone", async () => {
    await expectRefusal(() => deploy({ hostedZone: { name: 'company.internal' } }), 'retiredAddresses');
    await expectRefusal(() => deploy({ hostedZone: { name, id, retain: true } }), '"retain": true');
  });

  test('refuses another stage and another scheme in its first update', async () => {
    await expectRefusal(() => deploy({}, 'Staging'), 'formerStages');
    await expectRefusal(() => deploy({ tls: false }), 'only https');
  });

  test('without a rollback, refuses a repetition too, and accepts the return', async () => {
    await deploy({});
    await awaitRestartsForList(cluster);
    for (const _attempt of [1, 2]) await expect(deploy({ tls: false }, '', true)).rejects.toThrow('only https');
    expect((await deploy({})).ClientEndpoints).toBe(cluster.outputs.ClientEndpoints);
  });

  if (members === 3)
    test('deletes its load balancer only on purpose', async () => {
      await deploy({ loadBalancer: true });
      await expectRefusal(() => deploy({}), 'add "loadBalancer"');
      expect(await deploy({ retiredAddresses: ['loadBalancer'] })).not.toHaveProperty('LoadBalancerName');
      await reachEndpoints();
    });

  test('moves into a stage only with its rules, and then refuses a second stage', async () => {
    const listRules = () =>
      cluster.localAws
        .regions()
        .flatMap(({ services }) => services.vpcs.securityGroups.all().flatMap(({ rules }) => rules));
    const rules = listRules();
    await expectRefusal(() => deploy({}, 'Production'), 'formerStages to \\[""\\]');
    await deployMoved({});
    expect(listRules()).toEqual(rules);
    await expectRefusal(() => deploy({ formerStages: [''] }, 'Staging'), 'the stage Production');
  });

  test('gives its zone to the operator while a client writes, and its names still follow the members', async () => {
    const traffic = startTraffic({ cluster, etcd, everyMs: 500, addresses: () => reachEndpoints() });
    await deployMoved({ hostedZone: { name, retain: true } });
    await deployMoved({ hostedZone: { name, retain: true, id } });
    await expectRefusal(() => deployMoved({}), id);
    await expectNoLoss(traffic, etcd, await cluster.members());

    const [{ instanceId = '' } = {}] = await cluster.localAws.instances();
    const before = await reachEndpoints();
    await replace(cluster, instanceId);
    await within(90_000, 'an endpoint has the new member', async () =>
      (await reachEndpoints()).some((address) => !before.includes(address)),
    );
  });

  test('takes other names on purpose', async () => {
    const vpcs = [{ VPCId: 'vpc-0123456789abcdef0', VPCRegion: testRegions[0] } as const];
    const other = cluster.localAws.services.route53.zones.create({
      name: 'company.internal',
      callerReference: 'operator',
      vpcs,
    });
    const outputs = await deployMoved({
      hostedZone: { name: 'company.internal', id: other.id },
      retiredAddresses: [name],
    });
    expect(outputs.ClientEndpoints).toContain('company.internal');
    await within(90_000, 'the new endpoints', () => reachEndpoints(outputs.ClientEndpoints));
  });
});

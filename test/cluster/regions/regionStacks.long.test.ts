/** The stacks of a cluster in two regions: deployment in any order, connection, protection and deletion. */
import {
  DeleteRouteCommand,
  EC2Client,
  paginateDescribeRouteTables,
  paginateDescribeVpcPeeringConnections,
  type Route,
} from '@aws-sdk/client-ec2';
import { GetHostedZoneCommand, Route53Client } from '@aws-sdk/client-route-53';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { stackOf } from '../../../infra/local/aws/cloudformation/stacks.ts';
import type { LocalAws, LocalRegion } from '../../../infra/local/aws/localAws.ts';
import { deployCluster, type Prepared, prepareCluster } from '../../../infra/local/start/deploy.ts';
import { listed } from '../../../tasks/aws/pages.ts';
import { eventually, sdkOptions, statusOf, within } from '../support/cluster.ts';
import { type Granted, grantsOf, isNeeded, type Recording, recordAccess } from '../support/permissions.ts';
import { openSeparateAws, type SeparateAws } from '../support/separateAws.ts';

const [west, central] = ['eu-west-1', 'eu-central-1'] as const;
const stacks = { home: 'etcd-etcd', other: `etcd-etcd-${central}`, peering: 'etcd-etcd-peering' } as const;
const regions = [
  { region: west, members: 3 },
  { region: central, members: 2 },
];

const settings = { regions, recordTtlSeconds: 1, tls: true };

let own: SeparateAws;
let prepared: Prepared;
let localAws: LocalAws;
let other: LocalRegion;
let recording: Recording;
/** Permissions that connect the regions. */
let granted: readonly (Granted & { readonly needed: () => boolean })[] = [];
beforeAll(async () => {
  own = await openSeparateAws(settings);
  ({ localAws, prepared } = own);
  recording = recordAccess(localAws);
});
afterAll(() => own?.close());

const ec2 = (region: string) => new EC2Client(sdkOptions(localAws, region));
const connections = async () => {
  const pages = paginateDescribeVpcPeeringConnections({ client: ec2(west) }, {});
  const VpcPeeringConnections = await listed(pages, (page) => page.VpcPeeringConnections);
  return VpcPeeringConnections.map(({ VpcPeeringConnectionId, Status }) => ({
    id: VpcPeeringConnectionId,
    status: Status?.Code,
  }));
};
/** Returns the routes into a peering connection, by route table. */
const routesInto = async (region: string): Promise<Route[][]> => {
  const RouteTables = await listed(
    paginateDescribeRouteTables({ client: ec2(region) }, {}),
    (page) => page.RouteTables,
  );
  const into = RouteTables.map(({ Routes = [] }) => Routes.filter((route) => route.VpcPeeringConnectionId));
  return into.filter(({ length }) => length > 0);
};
const destinations = (tables: Route[][]) =>
  tables.map((routes) => routes.map((one) => one.DestinationCidrBlock).sort());
const phases = async (region: Pick<LocalRegion, 'instances'>) =>
  Promise.all((await region.instances()).map(async ({ address }) => (await statusOf(address))?.phase ?? null));

/** Permissions that this test does not need. */
const elsewhere = [
  // Needed after an operator has deleted the connection: test/tasks/deploy/decide/peering.test.ts.
  /ReplaceRoute/,
  // The function of the other region's stack has deleted them first. Needed when one VPC is replaced.
  /^DeployTasks.* ec2:Delete(Route|VpcPeeringConnection) /,
  // Needed when the setting `tags` changes: test/tasks/deploy/connectRegions.test.ts.
  / ec2:CreateTags /,
  / ec2:DeleteTags /,
];

describe('two regions', () => {
  test('can be deployed again after the account has refused the memory of a function', async () => {
    localAws.services.account.change({ functionMiB: 512 });
    await expect(localAws.deploy(prepared.assembly, { only: [stacks.home] })).rejects.toThrow('RecoveryMemoryMiB');
    localAws.services.account.change({ functionMiB: 10_240 });
    expect(stackOf(localAws.context, stacks.home)?.terminationProtection).toBe(false);
  });

  test('can be deployed with the home region last, while the other instances wait for the agent', async () => {
    await localAws.deploy(prepared.assembly, { only: [stacks.other] });
    other = await localAws.region(central);
    await eventually('two instances of the other region', async () => (await other.instances()).length === 2);
    expect(await phases(other)).toEqual([null, null]);
  });

  test('become one cluster as soon as they are connected', async () => {
    await deployCluster(localAws, prepared);
    expect(await own.firstEnd(localAws.stackOutputs[stacks.peering])).toEqual({ status: 'SUCCEEDED' });
    expect(await phases(localAws)).toEqual(['running', 'running', 'running']);
    expect(await phases(other)).toEqual(['running', 'running']);
  });

  test('have routes between the subnets of their members and share the hosted zone', async () => {
    expect((await connections()).map(({ status }) => status)).toEqual(['active']);
    const [atHome, elsewhere] = [42, 43].map((second) => [3, 4, 5].map((third) => `10.${second}.${third}.0/24`));
    expect(destinations(await routesInto(west))).toEqual([elsewhere, elsewhere, elsewhere]);
    expect(destinations(await routesInto(central))).toEqual([atHome, atHome, atHome]);
    const Id = localAws.services.ssm.parameters.value('/etcd-appliance/etcd/hosted-zone-id');
    const { VPCs = [] } = await new Route53Client(sdkOptions(localAws)).send(new GetHostedZoneCommand({ Id }));
    expect(VPCs.map(({ VPCRegion }) => VPCRegion).sort()).toEqual([central, west]);
  });

  test('keep their connection in another deployment', async () => {
    const before = await connections();
    await deployCluster(localAws, prepared);
    expect(await connections()).toEqual(before);
  });

  test('restore a deleted route when `connectionRevision` is raised', async () => {
    const before = await routesInto(central);
    const [{ routeTableId } = { routeTableId: '' }] = other.services.vpcs.routeTables
      .all()
      .filter(({ routes }) => routes.some(({ target }) => target.kind === 'VpcPeeringConnectionId'));
    await ec2(central).send(
      new DeleteRouteCommand({ RouteTableId: routeTableId, DestinationCidrBlock: '10.42.3.0/24' }),
    );
    await deployCluster(localAws, prepared);
    expect(destinations(await routesInto(central))).not.toEqual(destinations(before));
    await deployCluster(
      localAws,
      await prepareCluster({ etcd: latestPatch('3.5') }, { ...settings, connectionRevision: 2 }),
    );
    expect(destinations(await routesInto(central))).toEqual(destinations(before));
  });

  test('are checked and connected with the permissions of one role in each stack', () => {
    const connecting = /^(ec2:(Create|Accept|Replace|Delete)|route53:(Associate|Disassociate)VPC|ssm:\w+Parameter)/;
    const inBoth = [
      localAws,
      { ...localAws, context: other.context, services: { ...localAws.services, ...other.services } },
    ];
    granted = inBoth
      .flatMap(grantsOf)
      .filter(({ role, action }) => role.startsWith('DeployTasksRole') && connecting.test(action))
      // AWS's public parameters name images.
      .filter(({ resource }) => !resource.includes(':parameter/aws/service/'))
      .map((grant) => {
        const statements = localAws.services.roles.statementsOf(grant.roleName) ?? [];
        return { ...grant, needed: () => isNeeded(grant, statements, recording.needed(grant.roleName)) };
      });
    expect(new Set(granted.map(({ roleName }) => roleName)).size).toBe(3);
  });

  test('keep running when a deletion fails because of the termination protection', async () => {
    for (const stack of [stacks.peering, stacks.other, stacks.home])
      await expect(localAws.destroyStack(stack)).rejects.toThrow(
        'cannot be deleted while TerminationProtection is enabled',
      );
    expect(await phases(localAws)).toEqual(['running', 'running', 'running']);
    expect(await phases(other)).toEqual(['running', 'running']);
    expect((await connections()).map(({ status }) => status)).toEqual(['active']);
    await deployCluster(localAws, prepared);
  });

  test('delete the second stack with its members and the connection, while the home region serves', async () => {
    localAws.protectStack(stacks.other, false);
    await localAws.destroyStack(stacks.other);
    expect(await other.instances()).toEqual([]);
    expect(await phases(localAws)).toEqual(['running', 'running', 'running']);
    // The members left by themselves, so the list is correct at once.
    const members = await Promise.all((await localAws.instances()).map(async ({ address }) => statusOf(address)));
    for (const status of members) expect(status?.member?.members).toHaveLength(3);
    expect(await routesInto(west)).toEqual([]);
    expect((await connections()).filter(({ status }) => status !== 'deleted')).toEqual([]);
  });

  test('are one cluster again after a new deployment of the second stack', async () => {
    await deployCluster(localAws, prepared);
    expect((await connections()).filter(({ status }) => status === 'active')).toHaveLength(1);
    expect(await routesInto(west)).toHaveLength(3);
    await within(
      120_000,
      'two members in the other region',
      async () => (await phases(other)).filter((phase) => phase === 'running').length === 2,
    );
  });

  test('can be deleted in the order of `cdk destroy --all` without waiting for lifecycle hooks', async () => {
    for (const stack of Object.values(stacks)) localAws.protectStack(stack, false);
    await localAws.destroyStack(stacks.peering);
    // The members of the second region need the connection to leave.
    expect((await connections()).filter(({ status }) => status === 'active')).toHaveLength(1);
    await localAws.destroyStack(stacks.other);
    expect(await phases(localAws)).toEqual(['running', 'running', 'running']);
    expect(await routesInto(west)).toEqual([]);
    expect((await connections()).filter(({ status }) => status !== 'deleted')).toEqual([]);
    await localAws.destroyStack(stacks.home);
    expect(await localAws.instances()).toEqual([]);
    expect(own.log()).not.toContain('deadline passed');
  });

  test('need each of these permissions, and are refused no request', () => {
    const unneeded = granted.filter(({ needed }) => !needed());
    const named = unneeded.map(({ role, action, resource }) => `${role} ${action} on ${resource}`);
    expect(named.filter((one) => !elsewhere.some((other) => other.test(one)))).toEqual([]);
    for (const one of elsewhere) expect(named).toContainEqual(expect.stringMatching(one));
    // A second statement with this action tags a new connection.
    expect(granted.filter(({ action, needed }) => action === 'ec2:CreateTags' && needed())).toHaveLength(1);
    expect(recording.refused().filter((one) => !one.includes(' s3:ListBucket '))).toEqual([]);
  });
});

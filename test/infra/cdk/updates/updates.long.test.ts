/**
 * An outside judge of updates: the CDK's own diff lists what CloudFormation would replace or delete. The declarations of
 * the settings must agree with it, and with the decisions of the custom resources, which no diff sees.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { beforeEach, describe, expect, jest, test } from '@jest/globals';
import { Stack } from 'aws-cdk-lib';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import type { GivenSettings } from '../../../../infra/cdk/settings/settings.ts';
import { updateBehaviours, type VitalResource } from '../../../../infra/cdk/settings/updateBehaviours.ts';
import { EtcdCluster } from '../../../../infra/etcdCluster.ts';
import { readAssembly, type Template } from '../../../../infra/local/aws/cloudformation/assembly.ts';
import { lastOfTwoZero, sourcesOf, synthesizeSources } from '../../../cluster/support/olderSources.ts';
import { useScriptedAws } from '../../../tasks/scriptedAws.ts';
import { diffStacks, env, type Loss, listLosses, prepareOwnApp } from '../ownApp.ts';
import { adopting, inTwoRegions, unusual } from '../synthesized.ts';
import { type ClusterState, createStack, type Deployed, findHomeTemplate, updateStack } from './scriptedUpdate.ts';
import { type Change, listSubnetIds, otherVpcId, settingChanges, vpcId } from './settingChanges.ts';

useScriptedAws();
beforeEach(() => {
  jest.spyOn(globalThis, 'fetch').mockImplementation(async () => Response.json({ accountPlanType: 'PAID' }));
});

/** Returns the entry of the context in which the CDK keeps its lookup of a VPC. */
function lookUp(id: string): readonly [string, object] {
  const subnets = listSubnetIds(id).map((subnetId, index) => ({
    subnetId,
    cidr: `10.1.${index}.0/24`,
    availabilityZone: `${env.region}${subnetId.at(-1)}`,
    routeTableId: 'rtb-1',
  }));
  return [
    `vpc-provider:account=${env.account}:filter.vpc-id=${id}:region=${env.region}:returnAsymmetricSubnets=true`,
    {
      vpcId: id,
      vpcCidrBlock: '10.1.0.0/16',
      availabilityZones: [],
      subnetGroups: [{ name: 'Private', type: 'Private', subnets }],
    },
  ];
}

// The judge reads no asset, and each assembly would have a copy of them.
const app = prepareOwnApp({
  'aws:cdk:disable-asset-staging': true,
  ...Object.fromEntries([vpcId, otherVpcId].map(lookUp)),
});
const assemblies = new Map<string, string>();

function synthesize(settings: object, stage = ''): string {
  const key = JSON.stringify([settings, stage]);
  const assembly = assemblies.get(key) ?? app.synthesize(settings, stage);
  assemblies.set(key, assembly);
  return assembly;
}

/** Each pattern matches `TYPE LOGICAL-ID`. A NAT gateway is none of these: the routes move before it is deleted. */
const vitalPatterns: Readonly<Record<VitalResource, RegExp>> = {
  table: /DynamoDB::Table /,
  bucket: /S3::Bucket /,
  key: /KMS::Key /,
  zone: /Route53::HostedZone /,
  group: /::AutoScalingGroup /,
  network:
    /EC2::(VPC|Subnet\w*|Route|RouteTable|InternetGateway|VPCGatewayAttachment) |::SecurityGroup Member|Custom::Region/,
  // The rule for port 2381 carries no Raft traffic, and ends together with the clients' rules for that port.
  rule: /::SecurityGroupIngress MemberSecurityGroupfrom\w*MemberSecurityGroup[0-9A-F]{8}(?!2381)/,
  'load balancer': /ElasticLoadBalancingV2::/,
};

function classify({ type, logicalId }: Loss): readonly string[] {
  return Object.entries(vitalPatterns).flatMap(([kind, pattern]) => (pattern.test(`${type} ${logicalId}`) ? kind : []));
}

/** The rules for the members of another region or of an old cluster are properties of the security group. */
function closesPeerPort(from: string, to: string): boolean {
  const removed = diffStacks(from, to).flatMap(({ securityGroupChanges }) => securityGroupChanges.ingress.removals);
  return removed.some(({ toPort }) => toPort === 2380);
}

interface Verdict {
  /** Kinds of vital resources. */
  readonly replaced: readonly string[];
  readonly refusal: string | null;
  /** Null after a refusal, and for another cluster. */
  readonly after: Deployed | null;
}

async function judge(from: string, to: string, before: Deployed, state?: ClusterState): Promise<Verdict> {
  const replaced = [...listLosses(from, to).flatMap(classify), ...(closesPeerPort(from, to) ? ['rule'] : [])];
  const template = findHomeTemplate(to);
  if (template === undefined) return { replaced, refusal: null, after: null };
  const after = await updateStack(before, template, state).catch((error: Error) =>
    error.name === 'Error' ? error.message : Promise.reject(error),
  );
  if (typeof after === 'string') return { replaced, refusal: after, after: null };
  const listZones = ({ decisions }: Deployed) => [1, 2, 3].map((index) => decisions.preflight.data?.[`Zone${index}`]);
  const hasSubnets = Object.values(template.Resources).some(({ Type }) => Type === 'AWS::EC2::Subnet');
  if (hasSubnets && !isDeepStrictEqual(listZones(before), listZones(after))) replaced.push('network');
  if (before.decisions.recordsId !== after.decisions.recordsId) replaced.push('zone');
  return { replaced, refusal: null, after };
}

const create = (assembly: string): Promise<Deployed> => createStack(findHomeTemplate(assembly) as Template);
/** The preflight's physical id has its choices. Its attributes also describe the single deployment. */
const listLasting = (stack: Deployed | null) => [stack?.decisions.preflight.physicalId, stack?.decisions.settings];
const listTemplates = (assembly: string) => readAssembly(assembly).map(({ template }) => template);

describe.each(Object.keys(settingChanges) as (keyof GivenSettings)[])('%s', (name) => {
  const changes: readonly Change[] = settingChanges[name];
  const declared = updateBehaviours[name];
  const synthesizeBoth = ({ from, to, beside }: Change) =>
    [synthesize({ ...beside, [name]: from }), synthesize({ ...beside, [name]: to })] as const;

  test('declares what it replaces, and that is refused or has tested steps', async () => {
    const kinds: string[] = [];
    for (const change of changes) {
      const [from, to] = synthesizeBoth(change);
      expect(listTemplates(to)).not.toEqual(listTemplates(from));
      const { replaced, refusal } = await judge(from, to, await create(from), change);
      kinds.push(...replaced);
      expect({ change, refusal }).toEqual({ change, refusal: change.isRefused ? expect.any(String) : null });
      const isTested = change.testedIn && existsSync(join(import.meta.dirname, '../../../cluster', change.testedIn));
      if (refusal === null && !isTested) expect({ change, replaced }).toEqual({ change, replaced: [] });
    }
    expect(new Set(kinds)).toEqual(new Set(declared.replaces));
    // The first change is the usual one.
    expect(changes[0]?.isRefused ?? false).toBe(declared.effect === 'refused');
    if (declared.effect !== 'refused' && changes.some(({ isRefused }) => isRefused))
      expect(declared.refuses).toBeDefined();
  });

  const addition = changes.find(({ from, isRefused }) => from === undefined && !isRefused);
  const hasOwnRemoval = changes.some(({ to }) => to === undefined);
  // Another name is another stack, so it has nothing to remove.
  if (addition === undefined || (hasOwnRemoval && declared.replaces) || name === 'cluster') return;

  test('is removed without harm, and leaves a value behind only if it says so', async () => {
    const [without, set] = synthesizeBoth(addition);
    const first = await create(without);
    const { after, ...harm } = await judge(set, without, await updateStack(first, findHomeTemplate(set) as Template));
    expect(harm).toEqual({ replaced: [], refusal: null });
    if (declared.removalUndoes) expect(listLasting(after)).toEqual(listLasting(first));
  });
});

test('the same VPC as a construct has another default zone, which is refused until hostedZone keeps the former', async () => {
  const from = synthesize({ vpcId });
  async function judgeWithVpc(settings: GivenSettings): Promise<Verdict> {
    const root = app.create();
    const stack = new Stack(root, 'Shop', { env });
    new EtcdCluster(stack, 'Etcd', { ...settings, vpc: Vpc.fromLookup(stack, 'Vpc', { vpcId }) });
    return judge(from, root.synth().directory, await create(from));
  }
  const { refusal } = await judgeWithVpc({});
  const hostedZone = JSON.parse(/hostedZone to (\{.*?\})/.exec(refusal ?? '')?.[1] ?? '');
  expect(await judgeWithVpc({ hostedZone })).toMatchObject({ replaced: [], refusal: null });
});

/** Returns the assembly of 2.0, whose construct is in this stage. */
function synthesizeRelease(settings: object, stage: string): string {
  const folder = sourcesOf(lastOfTwoZero);
  if (stage === '') return synthesizeSources(folder, settings);
  const file = join(folder, 'infra/synthesize.ts');
  const inStage = readFileSync(file, 'utf8').replace(
    'new EtcdCluster(app,',
    `new EtcdCluster(new Stage(app, '${stage}'),`,
  );
  writeFileSync(file, `import { Stage } from 'aws-cdk-lib';\n${inStage}`);
  return join(synthesizeSources(folder, settings), `assembly-${stage}`);
}

describe('the update from 2.0', () => {
  test.each<[string, object, string]>([
    ['the defaults', {}, ''],
    ['unusual settings', unusual, ''],
    ['an adoption', adopting, ''],
    ['two regions', inTwoRegions, ''],
    ['a load balancer, in a stage', { loadBalancer: true }, 'Production'],
  ])('passes and keeps all vital resources with %s', async (_what, settings, stage) => {
    const [from, to] = [synthesizeRelease(settings, stage), synthesize(settings, stage)];
    expect(await judge(from, to, await create(from))).toEqual({
      replaced: [],
      refusal: null,
      after: expect.anything(),
    });
    // The alarm BootstrapUnfinished has taken its place.
    const mayGo = /^ClusterBootstrapTimedOut/;
    expect(listLosses(from, to).filter(({ logicalId }) => !mayGo.test(logicalId))).toEqual([]);
  });

  test('refuses another stage, unless that keeps the rules', async () => {
    const from = synthesizeRelease({}, 'Production');
    const moveWith = async (props: object) => judge(from, synthesize(props, 'Live'), await create(from));
    expect((await moveWith({})).refusal).toContain('formerStages');
    expect(await moveWith({ formerStages: ['Production'] })).toMatchObject({ replaced: [], refusal: null });
  });
});

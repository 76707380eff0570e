/** A halt and `status` advise the same for the same world, whichever calls fail. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { CallFailure } from '#model/reports/failedCalls.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import type { Description } from '../../../agent/protocol.ts';
import { findWaysOut } from '../../../infra/cli/status/problems/haltedOperation.ts';
import { readStatus } from '../../../infra/cli/status/read/readStatus.ts';
import { describeService } from '../../../infra/cli/status/verdict/clientService.ts';
import { listWaysOut } from '../../../tasks/halts/decide/chooseWays.ts';
import { readHaltFacts } from '../../../tasks/halts/haltFacts.ts';
import { stubVariable } from '../../environment.ts';
import { agent, healthy } from '../../infra/cli/status/healthy.ts';
import { regionNames } from '../../infra/cli/status/inRegions.ts';
import { answer, awsError, groupWith, recordWith, useScriptedAws } from '../scriptedAws.ts';

useScriptedAws();

const hostStates = {
  running: { lifecycle: 'InService', ec2: 'running', runsEtcd: true, answers: true },
  unreachable: { lifecycle: 'InService', ec2: 'running', runsEtcd: true, answers: false },
  inHook: { lifecycle: 'Terminating:Wait', ec2: 'running', runsEtcd: true, answers: true },
  detached: { lifecycle: null, ec2: 'running', runsEtcd: true, answers: true },
  crashing: { lifecycle: 'InService', ec2: 'running', runsEtcd: false, answers: true },
  dead: { lifecycle: 'InService', ec2: 'running', runsEtcd: false, answers: false },
  stopped: { lifecycle: 'InService', ec2: 'stopped', runsEtcd: false, answers: false },
  shuttingDown: { lifecycle: 'Terminating:Proceed', ec2: 'shutting-down', runsEtcd: false, answers: false },
  terminated: { lifecycle: null, ec2: null, runsEtcd: false, answers: false },
} as const;

type Host = (typeof hostStates)[keyof typeof hostStates] & {
  readonly number: number;
  readonly instanceId: string;
  readonly region: string;
  readonly zone: string;
};

interface World {
  readonly layout: readonly number[];
  readonly hosts: readonly Host[];
  /** For each region, the name of the error of each service that fails. */
  readonly failing: readonly Readonly<Record<string, string>>[];
}

const errorNames: Record<CallFailure, string> = {
  unreachable: 'TimeoutError',
  throttled: 'Throttling',
  denied: 'AccessDenied',
  noCredentials: 'ExpiredToken',
  other: 'ValidationError',
};
const errors = fc.oneof(fc.constant(errorNames.unreachable), fc.constantFrom(...Object.values(errorNames)));
const outages = fc
  .constantFrom([], [], [], ['autoscaling'], ['ec2'], ['ssm'], ['ec2', 'ssm'], ['autoscaling', 'ec2', 'ssm'])
  .chain((services) => fc.record(Object.fromEntries(services.map((service) => [service, errors]))));
const states = fc.constantFrom(hostStates.running, hostStates.running, ...Object.values(hostStates));

/** An instance never changes its region, so each layout has its own ids. */
const worlds: fc.Arbitrary<World> = fc.constantFrom([3], [5], [2, 1], [3, 2], [1, 1, 1], [2, 2, 1]).chain((layout) => {
  const regions = layout.flatMap((members, at) => Array<string>(members).fill(regionNames[at] ?? ''));
  const hosts = regions.map((region, at) =>
    states.map((state) => ({
      ...state,
      number: at + 1,
      instanceId: `i-${layout.join('')}0${at + 1}`,
      region,
      zone: `${region}${'abc'[at % 3]}`,
    })),
  );
  const failing = layout.map((_, at) =>
    at === 0 ? fc.oneof({ arbitrary: fc.constant({}), weight: 3 }, outages) : outages,
  );
  return fc.record({ layout: fc.constant(layout), hosts: fc.tuple(...hosts), failing: fc.tuple(...failing) });
});

/** The far voters serve. The one in the second region is detached, and EC2 does not answer there either. */
const withUnseenQuorum: World = {
  layout: [1, 1, 1],
  hosts: [hostStates.terminated, hostStates.detached, hostStates.running].map((state, at) => {
    const region = regionNames[at] ?? '';
    return { ...state, number: at + 1, instanceId: `i-1110${at + 1}`, region, zone: `${region}${'abc'[at]}` };
  }),
  failing: [{}, ...Array(2).fill({ ec2: errorNames.unreachable, ssm: errorNames.unreachable })],
};

function findLeader({ hosts }: World): Host | undefined {
  const running = hosts.filter(({ runsEtcd }) => runsEtcd);
  return 2 * running.length > hosts.length ? running[0] : undefined;
}

function describeHost(host: Host, world: World): Description {
  const { number, instanceId, zone, runsEtcd } = host;
  const base = { ...agent(1), instanceId, zone };
  if (!runsEtcd) return { ...base, phase: 'crashLooping', member: null, answersReads: false };
  const leader = findLeader(world);
  return {
    ...base,
    answersReads: leader !== undefined,
    seesNoLeader: leader === undefined,
    peerPorts: Object.fromEntries(world.hosts.map((one) => [one.number, one.runsEtcd ? 'open' : 'closed'])),
    member: {
      id: `${number}`,
      clusterId: 'c',
      clusterVersion: '3.5.0',
      isLeader: host === leader,
      leaderId: leader === undefined ? null : `${leader.number}`,
      members: world.hosts.map((one) => ({ id: `${one.number}`, name: one.instanceId, isLearner: false })),
    },
  };
}

function script(world: World, lock: object): void {
  const { layout, hosts, failing } = world;
  const regions = layout.map((members, at) => ({ region: regionNames[at] ?? '', members }));
  const inRegion =
    <Input>(service: string, respond: (there: readonly Host[], input: Input, members: number) => object) =>
    (input: Input, region: string) => {
      const at = regions.findIndex((one) => one.region === region);
      const there = hosts.filter((host) => host.region === region);
      const error = failing[at]?.[service];
      return error === undefined ? respond(there, input, layout[at] ?? 0) : awsError(error);
    };
  type Filtered = { Filters: { Name: string; Values: string[] }[] };
  const isListed = ({ ec2 }: Host, { Filters }: Filtered): boolean =>
    ec2 !== null && Filters.every(({ Name, Values }) => Name !== 'instance-state-name' || Values.includes(ec2));
  answer({
    ...recordWith({
      bootstrap: healthy.bootstrap ?? {},
      settings: { regions, members: hosts.length, agentSha256: '', hostedZone: { id: 'Z', name: 'internal' } },
      lock,
      ...Object.fromEntries(hosts.map(({ instanceId, zone }) => [`started#${instanceId}`, { zone }])),
    }),
    DescribeExecution: { status: 'FAILED', input: '{}' },
    DescribeAutoScalingGroups: inRegion('autoscaling', (there, _, members) =>
      groupWith(
        members,
        ...there.flatMap(({ instanceId, zone, lifecycle }) =>
          lifecycle === null ? [] : { InstanceId: instanceId, AvailabilityZone: zone, LifecycleState: lifecycle },
        ),
      ),
    ),
    DescribeInstances: inRegion<Filtered>('ec2', (there, input) => {
      const Instances = there
        .filter((host) => isListed(host, input))
        .map(({ instanceId, zone, ec2 }) => ({
          InstanceId: instanceId,
          Placement: { AvailabilityZone: zone },
          State: { Name: ec2 },
          PrivateIpAddress: '10.0.0.1',
        }));
      return { Reservations: [{ Instances }] };
    }),
    SendCommand: inRegion<{ InstanceIds: string[] }>('ssm', (there, { InstanceIds }) =>
      there.some((one) => one.answers && InstanceIds.includes(one.instanceId)) ? {} : awsError('InvalidInstanceId'),
    ),
    GetCommandInvocation: ({ InstanceId }: { InstanceId: string }) => {
      const [result] = hosts.filter((one) => one.instanceId === InstanceId).map((one) => describeHost(one, world));
      const reply = { accepted: true, entry: { outcome: { status: 'succeeded', result } } };
      return { Status: 'Success', StandardOutputContent: JSON.stringify(reply) };
    },
  });
}

const outputs = {
  ClusterName: 'etcd',
  TableName: 'records',
  GroupName: 'members',
  DocumentName: 'agent',
  QueryDocumentName: 'query',
};
const holder = 'arn:aws:states:eu-west-1:123456789012:execution:etcd-etcd-RotateInstances:first';
const selectRecoveries = (ways: readonly WayOut[]) => ways.filter(({ kind }) => kind === 'recover');

test('the ways agree, name a way without a quorum, and never recover a cluster that serves', async () => {
  // `status` sets it.
  stubVariable('REGIONS', '');
  const property = fc.asyncProperty(worlds, async (world) => {
    const instances = world.hosts.map(({ instanceId }) => instanceId);
    const lock = { cluster: 'etcd', item: 'lock', token: 4, holder, purpose: 'RotateInstances', instances } as const;
    script(world, lock);
    const halted = await readStatus(outputs, { isBrief: true });
    const ofHalt = listWaysOut(await readHaltFacts(lock, holder));
    expect(findWaysOut(halted)).toEqual(ofHalt);

    const withFreeLock = findWaysOut({ ...halted, lock: null, holderEnded: false });
    expect(selectRecoveries(withFreeLock)).toEqual(selectRecoveries(ofHalt));
    const { serves } = describeService(halted);
    if (serves !== true) expect(withFreeLock).not.toEqual([]);
    if (halted.silent.length > 0) expect(ofHalt[0]?.kind).toBe('wait');
    if (halted.silent.some(({ isUnreachable }) => isUnreachable || !serves)) expect(withFreeLock[0]?.kind).toBe('wait');
    expect(serves).not.toBe(findLeader(world) === undefined);
    if (findLeader(world) !== undefined) expect(selectRecoveries(ofHalt)).toEqual([]);
  });
  await fc.assert(property, { numRuns: 300, examples: [[withUnseenQuorum]] });
});

/** A healthy cluster of three, to be modified by tests. */
import { listHealthReasons } from '#model/reports/reasons.ts';
import type { Description } from '../../../../agent/protocol.ts';
import type { InstanceFacts, StatusFacts } from '../../../../infra/cli/status/facts.ts';
import { quietAgent } from '../../../agent/description.ts';

export const leader = 'i-00000001';

const listed = [1, 2, 3].map((number) => ({ id: `${number}`, name: `i-0000000${number}`, isLearner: false }));

export function agent(number: number, more: Partial<Description> = {}): Description {
  return {
    ...quietAgent,
    instanceId: `i-0000000${number}`,
    cluster: 'etcd',
    zone: `eu-west-1${'abc'[number - 1]}`,
    address: `10.0.0.${number}`,
    member: {
      id: `${number}`,
      clusterId: 'c',
      clusterVersion: '3.5.0',
      isLeader: number === 1,
      leaderId: '1',
      members: listed,
    },
    database: { bytes: 20_480, inUseBytes: 16_384, quotaBytes: 2 * 1024 ** 3 },
    housekeeping: number === 1 ? { at: '2026-01-01T00:00:00Z', paused: null, findings: [] } : null,
    dns: number === 1 ? { verdict: 'inSync', reason: '' } : null,
    answersReads: more.health === undefined || more.health.verdict === 'healthy',
    seesNoLeader: listHealthReasons(more.health ?? quietAgent.health).some(({ code }) => code === 'noLeader'),
    ...more,
  };
}

export function instance(number: number, more: Partial<InstanceFacts> = {}): InstanceFacts {
  return {
    instanceId: `i-0000000${number}`,
    zone: `eu-west-1${'abc'[number - 1]}`,
    lifecycleState: 'InService',
    address: `10.0.0.${number}`,
    agent: agent(number),
    unreachable: null,
    ...more,
  };
}

export const healthy: StatusFacts = {
  cluster: 'etcd',
  at: '2026-01-01T02:00:00.000Z',
  bootstrap: {
    cluster: 'etcd',
    item: 'bootstrap',
    clusterToken: 't',
    etcdVersion: '3.5.36',
    members: [],
    writtenAt: '2026-01-01T00:00:00.000Z',
    writtenBy: 'arn:x',
    createdAt: '2026-01-01T00:01:00.000Z',
  },
  group: { name: 'group', desired: 3, instances: [1, 2, 3].map((number) => instance(number)), suspended: [] },
  lock: { cluster: 'etcd', item: 'lock', token: 4 },
  holderEnded: false,
  upgrade: null,
  regionChange: null,
  dormant: null,
  dns: { verdict: 'inSync', reason: '', desired: [], actual: [] },
  clients: [],
  silent: [],
  unread: [],
  executions: [],
};

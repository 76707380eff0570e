/** Agents of three members, with the local Route 53 and its propagation delay, under fake timers. */
import { DatabaseSync } from 'node:sqlite';
import { AwsCallError } from '../../../../agent/clients/aws/awsErrors.ts';
import { createDns } from '../../../../agent/duties/dns/dns.ts';
import { withOldNames } from '../../../../agent/duties/dns/oldNames.ts';
import type { ClusterState } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { createRoute53 } from '../../../../infra/local/aws/route53/index.ts';
import { AwsError, type LocalContext } from '../../../../infra/local/aws/wire/service.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { awsAnswering, contextWith } from '../context.ts';

export const nameOf = (host: number) => `i-0000000${host}`;

export function slowRoute53(dnsDelayMs = 20_000) {
  const route53 = createRoute53(
    partly<LocalContext>({ database: new DatabaseSync(':memory:'), dnsDelayMs }),
    () => true,
  );
  const zoneOf = (name: string) => route53.zones.create({ name, callerReference: name, vpcs: [] }).id;
  const hostedZone = { id: zoneOf('etcd.internal'), name: 'etcd.internal' };
  const legacyNames = { hostedZoneId: zoneOf('example.org'), domain: 'v1.example.org' };
  const world = {
    /** Returns the code of an error for a call. */
    failure: (_operation: string): string | null => null,
    down: [] as number[],
    settings: { hostedZone, recordTtlSeconds: 10 } as object,
    adoption: null as object | null,
    logged: [] as { event: string; reason?: string }[],
  };
  const aws = awsAnswering(async (_, operation, input) => {
    const code = world.failure(operation);
    if (code !== null) throw new AwsCallError(code, 'no');
    try {
      // The SDK removes the prefix of an id.
      return await route53.operations[operation]?.(
        JSON.parse(JSON.stringify(input).replace('/change/', '')),
        partly({}),
      );
    } catch (error) {
      throw error instanceof AwsError ? new AwsCallError(error.code, error.message) : error;
    }
  });
  const state = () =>
    partly<ClusterState>({
      settings: world.settings,
      adoption: world.adoption,
      members: [1, 2, 3].map((host) =>
        knownMember(nameOf(host), {
          peerUrls: [`http://10.0.0.${host}:2380`],
          healthy: !world.down.includes(host),
          reportsServing: !world.down.includes(host),
        }),
      ),
      instances: [],
      regions: [{ region: 'r', group: null }],
      version: '3.5.36',
      transport: 'plain',
    });
  function agent(host: number) {
    const basics = contextWith({
      identity: { cluster: 'etcd', instanceId: nameOf(host), address: `10.0.0.${host}` },
      aws,
      record: { audit: async () => {}, names: async () => null, writeNames: async () => {} },
      readClusterView: async () => ({ state: state() }),
      log: (event, fields) => void world.logged.push({ event, ...fields }),
    });
    return { ...basics, dns: withOldNames(createDns(basics), basics) };
  }
  /** Returns the names with which the name servers lead clients to a member. */
  const servedNames = (host: number) =>
    route53.zones
      .all()
      .flatMap((zone) => route53.propagation.served(zone).recordSets)
      .filter(({ Name = '' }) => !/^(i-|_etcd-server)/.test(Name))
      .filter(({ ResourceRecords }) =>
        new RegExp(`${nameOf(host)}|10\\.0\\.0\\.${host}`).test(JSON.stringify(ResourceRecords)),
      )
      .map(({ Name }) => Name);
  return { route53, world, legacyNames, state, agent, servedNames };
}

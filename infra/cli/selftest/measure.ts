/** Steps that only measure. Others measure beside their work. */
import {
  ChangeResourceRecordSetsCommand,
  GetChangeCommand,
  ListResourceRecordSetsCommand,
  Route53Client,
} from '@aws-sdk/client-route-53';
import { readItem } from '../../../tasks/aws/record.ts';
import { describeAgent } from '../status/read/describeAgent.ts';
import { patient } from './account.ts';
import { timeText } from './beliefs.ts';
import { type Cluster, readMemberIds } from './cluster.ts';
import { until } from './progress.ts';

const changes = 3;

/** Raises the serial number of the cluster's zone. A new record could stay, and would block the zone's deletion. */
export async function measurePropagation(cluster: Cluster): Promise<string> {
  const client = new Route53Client(patient);
  const zone = (await readItem('settings'))?.hostedZone;
  if (zone === undefined) throw new Error('the DynamoDB table lacks the settings');
  const HostedZoneId = zone.id;
  const first = { HostedZoneId, StartRecordName: zone.name, StartRecordType: 'SOA', MaxItems: 1 } as const;
  const [soa] = (await client.send(new ListResourceRecordSetsCommand(first))).ResourceRecordSets ?? [];
  if (soa?.Type !== 'SOA') throw new Error(`the hosted zone ${zone.name} has no SOA record`);
  const fields = (soa.ResourceRecords?.[0]?.Value ?? '').trim().split(/\s+/);
  const times: number[] = [];
  for (let change = 1; change <= changes; change++) {
    // RFC 1035, 3.3.13: the third field.
    const Value = fields.with(2, String(Number(fields[2]) + change)).join(' ');
    const Changes = [{ Action: 'UPSERT' as const, ResourceRecordSet: { ...soa, ResourceRecords: [{ Value }] } }];
    const changed = new ChangeResourceRecordSetsCommand({ HostedZoneId, ChangeBatch: { Changes } });
    const Id = (await client.send(changed)).ChangeInfo?.Id;
    const acceptedAtMs = performance.now();
    await until(cluster, 10, async () => {
      const status = (await client.send(new GetChangeCommand({ Id }))).ChangeInfo?.Status;
      return status === 'INSYNC' ? null : `change ${change} of ${changes} is ${status}`;
    });
    times.push(cluster.measure('propagation', performance.now() - acceptedAtMs));
  }
  return `the name servers had ${changes} changes after ${times.map(timeText).join(', ')}`;
}

/** Measures Run Command's delay, and reads the agents' measurement of their volumes. */
export async function measureMembers(cluster: Cluster): Promise<string> {
  const delays: number[] = [];
  const fsyncs = new Map<string, number>();
  await until(cluster, 3, async () => {
    const instances = await readMemberIds();
    for (const instance of instances) {
      const sentAtMs = performance.now();
      const { latency } = await describeAgent(instance, cluster.outputs);
      delays.push(cluster.measure('runCommand', performance.now() - sentAtMs));
      if (latency?.fsyncMs != null && !fsyncs.has(instance))
        fsyncs.set(instance, cluster.measure('fsync', latency.fsyncMs));
    }
    const isComplete = instances.length > 0 && instances.every((instance) => fsyncs.has(instance));
    return isComplete ? null : 'not every agent has measured its volume, which each does once a minute';
  });
  const longest = (times: Iterable<number>) => timeText(Math.max(...times));
  return `Run Command took up to ${longest(delays)}, and fsync up to ${longest(fsyncs.values())}`;
}

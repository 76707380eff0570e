/**
 * Publishes metrics of this member once a minute to the log and to CloudWatch. The leader's agent also publishes those
 * of the cluster.
 */

import { freemem, totalmem } from 'node:os';
import { countRecentGaps } from '#model/data/archiveGaps.ts';
import { listFailedTestProblems } from '#model/data/backups.ts';
import { clientPort } from '#model/dns/addresses.ts';
import { hasStrandedName } from '#model/dns/nameTargets.ts';
import { countForAlarm } from '#model/process/crashes.ts';
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { getLogGroupName } from '#model/reports/logLines.ts';
import {
  type ClusterMetric,
  type ClusterMetricFacts,
  clientMetric,
  clientRecords,
  clusterValues,
  firstDeploymentMinutes,
  type MemberMetric,
  memberValues,
  metricRecord,
  untilNextRecordMs,
  type Values,
} from '#model/reports/metrics.ts';
import { isBootstrapFinished } from '#model/rules/bootstrap.ts';
import { sumWantedOrCurrent } from '#model/rules/regions.ts';
import type { CertifiedClient } from '#model/security/clientCertificates.ts';
import { isAuthEnforced } from '#model/users/authEnforced.ts';
import { forgetsLeader } from '#model/versions/lostLeader.ts';
import { putLogEvents } from '../../clients/aws/logEvents.ts';
import { createEtcdClient } from '../../clients/etcd/etcdClient.ts';
import { listConnectedAddresses } from '../../host/connections.ts';
import { describeError, fallBackTo, logIfProgrammingError } from '../../host/errors.ts';
import { keptNote } from '../../host/keptNote.ts';
import type { Log } from '../../host/log.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { Description } from '../../protocol.ts';
import type { AgentContext } from '../runtime/context.ts';
import { readAuthState } from '../runtime/view/authState.ts';
import { createRequestRecords } from './requestRecords.ts';
import { readVolumeValues } from './volumeValues.ts';

export interface Metrics {
  /** Records the current leader and the connected hosts. Both are counted between two records. */
  saw(leaderId: string | null): void;
  /**
   * Publishes the member's record and, on the leader, the cluster's.
   * @throws Error if CloudWatch rejected it; the log contains it anyway
   */
  publish(): Promise<void>;
}

/** Short, so that a restart of the agent is visible soon. */
const firstAfterMs = 5_000;
const callTimeoutMs = 1_500;
/** A record is due in the middle of its minute, and must arrive before CloudWatch evaluates that. */
const readPatienceMs = 15_000;

/** Publishes until the process ends. */
export async function keepPublishing(metrics: Metrics, { clock, log }: AgentContext): Promise<never> {
  for (let pauseMs = firstAfterMs; ; pauseMs = untilNextRecordMs(clock.epochMs())) {
    await clock.sleep(pauseMs);
    await metrics
      .publish()
      .catch((error: Error) => log('metrics not in CloudWatch', { reason: describeError(error) }, 'warn'));
  }
}

export function createMetrics(context: AgentContext): Metrics {
  const { identity, layout, aws, record, readClusterView, log, describe, clock } = context;
  const starts = countStart(layout.state, log);
  const readRequestRecords = createRequestRecords(context);
  let leader: string | null = null;
  let leaderChanges = 0;
  /** Hosts at the client port since the last record; null without the setting `legacyNames`. */
  let connected: Set<string> | null = null;
  const knownHosts = new Set<string>();
  let clients: readonly CertifiedClient[] = [];
  /** The last that were read. Without any, all metrics are sent. */
  let settings: ClusterSettings | null = null;
  const startedAtMs = clock.monotonicMs();

  /** Returns undefined if a read fails or is late: alarms are needed most while other services of AWS are down. */
  function awaitBriefly<Result>(read: Promise<Result>): Promise<Result | undefined> {
    return Promise.race([read.catch(fallBackTo(undefined)), clock.sleep(readPatienceMs).then(() => undefined)]);
  }

  function saw(leaderId: string | null): void {
    if (connected !== null)
      for (const host of listConnectedAddresses({ address: identity.address, port: clientPort })) connected.add(host);
    if (leaderId === null) return;
    if (leader !== null && leaderId !== leader) leaderChanges++;
    leader = leaderId;
  }

  /** Resets the counters, whether or not the record can be published. */
  function ofMember(described: Description): Values<MemberMetric> {
    const { phase, etcd, member, answersReads, database, tls, latency } = described;
    saw(member?.leaderId ?? null);
    const isYoung = clock.monotonicMs() - startedAtMs < firstDeploymentMinutes * 60_000;
    const values = memberValues({
      isNew: phase === 'awaitingAdoption' || (isYoung && !described.holdsData),
      healthy: answersReads,
      phase,
      isLeader: member?.isLeader ?? false,
      leaderId: answersReads || forgetsLeader(etcd.version) ? (member?.leaderId ?? null) : null,
      database,
      leaderChanges,
      agentRestarts: starts.restarts(),
      etcdCrashes: starts.crashes(etcd.crashes),
      certificateSecondsLeft: tls == null ? null : Math.round((Date.parse(tls.endsAt) - clock.awsMs()) / 1000),
      certificateSeconds: tls?.lifetimeSeconds,
      latency,
    });
    leaderChanges = 0;
    starts.markReported(etcd.crashes);
    // `freemem` is MemAvailable of /proc/meminfo.
    return {
      ...values,
      ...readVolumeValues(layout, database),
      RecentEtcdCrashes: countForAlarm(described.recentCrashes.etcd, clock.epochMs()),
      RecentAgentCrashes: countForAlarm(described.recentCrashes.agent, clock.epochMs()),
      MemoryUsed: Math.round(100 * (1 - freemem() / totalmem())),
    };
  }

  /** While members serve both transports, DNS sends clients with TLS to another port (`securePort`). */
  async function plainClients({ transport }: Description, isWanted: boolean): Promise<Values<MemberMetric>> {
    const hosts = connected;
    connected = isWanted ? new Set() : null;
    if (hosts === null) return {};
    if (transport === 'tls') return { PlainClients: 0 };
    // On one machine, all agents connect from the loopback address.
    hosts.delete('127.0.0.1');
    // A host that is new may be a new instance.
    const { state } = await readClusterView([...hosts].every((host) => knownHosts.has(host)) ? 'members' : 'fresh');
    if (state === null) return {};
    for (const host of hosts) knownHosts.add(host);
    const clients = [...hosts].filter((host) => !state.instances.some(({ address }) => address === host));
    if (clients.length > 0) log('clients without TLS', { clients });
    return { PlainClients: clients.length };
  }

  async function ofCluster({
    housekeeping,
    dns,
    data,
    etcd,
    archiveBehindMs,
    restoreTestedAt,
  }: Description): Promise<Values<ClusterMetric>> {
    const [view, bootstrap, testFailed, lock, archiveGaps] = await Promise.all([
      awaitBriefly(readClusterView()),
      awaitBriefly(record.read('bootstrap')),
      awaitBriefly(record.read('restore-test').then((test) => listFailedTestProblems(test).length > 0)),
      awaitBriefly(record.read('lock').then((item) => item ?? ('never taken' as const))),
      awaitBriefly(record.read('archive').then((archive) => countRecentGaps(archive, clock.awsMs()))),
    ]);
    const state = view?.state;
    const version = etcd.version ?? state?.version;
    return clusterValues({
      members: state?.members ?? null,
      wanted: state ? sumWantedOrCurrent(state.regions, state.members) : 0,
      versions: state?.peers.map((peer) => peer.version) ?? [],
      findings: housekeeping?.paused === null ? housekeeping.findings : null,
      alarms: version === undefined ? null : await allAlarms(identity.address, version),
      dns: judgeDns({ dns, housekeeping }),
      differing: data == null ? null : data.odd.length + data.split.length,
      archiveBehindMs,
      archiveGaps,
      testedAt: restoreTestedAt ?? bootstrap?.createdAt ?? null,
      isBootstrapFinished: bootstrap ? isBootstrapFinished(bootstrap) : undefined,
      testFailed,
      lock: lock ?? null,
      nowMs: clock.awsMs(),
    });
  }

  async function ofAuth(described: Description): Promise<Values<ClusterMetric> | null> {
    const isEnforced = isAuthEnforced(described, (await readAuthState(context))?.enabled ?? null);
    return isEnforced === null ? null : { AuthNotEnforced: Number(!isEnforced) };
  }

  /** After a failed read, the previous result stays: without their metrics, the alarm would end. */
  async function updateClients(): Promise<void> {
    try {
      clients = await record.readCertifiedClients();
    } catch (error) {
      log('client certificates not read', { reason: describeError(error) }, 'warn');
    }
  }

  return {
    saw,
    async publish() {
      const described = await describe();
      if (described.phase === 'left') return;
      const atMs = clock.awsMs();
      const { cluster, instanceId } = identity;
      const own = ofMember(described);
      settings = (await awaitBriefly(record.read('settings'))) ?? settings;
      const only = settings?.onlyMetrics;
      const leads = described.member?.isLeader === true;
      const reportsClients = leads && only?.includes(clientMetric) !== false;
      const [plain, ofLeader, auth, requests] = await Promise.all([
        awaitBriefly(plainClients(described, settings?.legacyNames !== undefined)),
        leads ? ofCluster(described) : null,
        settings?.auth === true ? ofAuth(described) : null,
        readRequestRecords(settings, atMs),
        reportsClients && awaitBriefly(updateClients()),
      ]);
      const values = { ...ofLeader, ...auth };
      const records = [
        metricRecord({ ...own, ...plain }, { cluster, member: instanceId, atMs }, only),
        ...(Object.keys(values).length > 0 ? [metricRecord(values, { cluster, member: null, atMs }, only)] : []),
        ...(reportsClients ? clientRecords(clients, { cluster, atMs }) : []),
        ...requests,
      ];
      for (const one of records) log('metrics', one);
      const events = records.map((one) => ({ atMs, message: JSON.stringify(one) }));
      await putLogEvents(aws, getLogGroupName(cluster), instanceId, events);
    },
  };
}

async function allAlarms(address: string, version: string): Promise<readonly string[] | null> {
  try {
    const alarms = await createEtcdClient({ address, version, timeoutMs: callTimeoutMs }).alarms();
    return alarms.map(({ alarm }) => alarm);
  } catch (error) {
    logIfProgrammingError(error);
    return null;
  }
}

/** Persisted, so that the next agent can report it if this one exits first. */
function countStart(state: string, log: Log) {
  const kept = keptNote(markersOnRoot(state).starts, { starts: 0, startsReported: 1, crashesReported: 0 }, log);
  const starts = kept.value.starts + 1;
  kept.set({ ...kept.value, starts });
  return {
    restarts: () => starts - kept.value.startsReported,
    crashes: (all: number) => Math.max(0, all - kept.value.crashesReported),
    markReported: (crashes: number) => kept.set({ starts, startsReported: starts, crashesReported: crashes }),
  };
}

/** An agent that cannot see the cluster, as when EC2 denies its reads, changes no name. Its last verdict is old. */
function judgeDns({ dns, housekeeping }: Pick<Description, 'dns' | 'housekeeping'>): ClusterMetricFacts['dns'] {
  if (housekeeping?.paused != null && housekeeping.code !== 'lockHeld') return 'unknown';
  return hasStrandedName(dns?.targets) ? 'notOurs' : (dns?.verdict ?? null);
}

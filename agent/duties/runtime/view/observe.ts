/** Queries etcd for the state of this member. */

import { isTimeout } from '#model/reports/latency.ts';
import { parseQuotaBytes } from '#model/reports/metrics.ts';
import { getReasonCode, type ReasonCode } from '#model/reports/reasons.ts';
import { type HealthExpectation, judgeHealth, type ObservedStatus } from '#model/rules/health.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { isSupported } from '#model/versions/versions.ts';
import type { Identity } from '../../../clients/aws/identity.ts';
import { createEtcdClient, type MemberList, readEtcdVersion } from '../../../clients/etcd/etcdClient.ts';
import { shakeHands } from '../../../clients/etcd/etcdHttp.ts';
import { describeError, fallBackTo, logIfProgrammingError } from '../../../host/errors.ts';
import { readArguments } from '../../../host/processes.ts';
import type { Description } from '../../../protocol.ts';
import type { Transport } from '../services/transport.ts';
import type { Supervisor } from '../supervise.ts';

export interface Observation {
  /** The observed process. An observation of an earlier process says nothing about the current one. */
  readonly pid: number | null;
  readonly status: ObservedStatus;
  readonly seesNoLeader?: boolean;
  /** Of this member, in its own list. Absent if it does not answer. */
  readonly peerUrls?: readonly string[];
  /** Its own list. Absent if it does not answer. */
  readonly listed?: MemberList['members'];
  readonly member: Description['member'];
  readonly database: Description['database'];
}

/** Compares an observation with the expected state: any version and any members, unless given. */
export function judge({ status }: Observation, expected: Partial<HealthExpectation> = {}): Description['health'] {
  return judgeHealth(status, { version: null, members: [], ...expected });
}

/** Timeout of each call to etcd. */
const callTimeoutMs = 1_500;

export async function observe(
  identity: Identity,
  supervisor: Supervisor,
  transport: Pick<Transport, 'refusesTls'>,
): Promise<Observation> {
  const { version, pid, crashLooping } = supervisor;
  const nothing: ObservedStatus = {
    name: identity.instanceId,
    processRunning: pid !== null,
    crashLooping,
    serverVersion: null,
    clusterVersion: null,
    leaderId: null,
    learner: false,
    readAndWrite: { ok: false, error: 'etcd does not run' },
    members: null,
    alarms: [],
    offersHttp2: null,
  };
  if (pid === null || version === null || !isSupported(version))
    return { pid, status: nothing, member: null, database: null };
  const { address } = identity;
  const versions = await orNull(readEtcdVersion(address, callTimeoutMs));
  const clusterVersion = versions?.cluster ?? null;
  const how = { address, version, clusterVersion, timeoutMs: callTimeoutMs };
  const client = createEtcdClient(how);
  // An open connection does not prove that new clients can connect: the certificate may have expired, or gRPC may fail.
  const newClient = createEtcdClient({ ...how, newConnection: true });
  const [list, reported, database, alarms, offersHttp2, refusesTls, readAndWrite] = await Promise.all([
    orNull(client.members()),
    client.status().catch((error: Error) => error),
    orNull(client.database(parseQuotaBytes(readArguments(pid)))),
    orNull(client.alarms()),
    getMinorFacts(version).tls.v3Api === 'overHttp2Offered' ? orNull(readOffersHttp2(address)) : null,
    transport.refusesTls().catch(fallBackTo(true)),
    newClient.probe(identity.instanceId).then(
      () => ({ ok: true }) as const,
      (error: Error) =>
        ({
          ok: false,
          error: describeError(error),
          code: classifyFailure(error),
          isTimeout: isTimeout(error),
        }) as const,
    ),
  ]);
  const raftStatus = reported instanceof Error ? null : reported;
  const leaderId = raftStatus?.leaderId ?? null;
  const own = list?.members.find(({ name }) => name === identity.instanceId);
  return {
    pid,
    status: {
      ...nothing,
      serverVersion: versions?.server ?? null,
      clusterVersion,
      leaderId,
      ...(reported instanceof Error && { statusError: reported.message }),
      learner: raftStatus?.isLearner ?? own?.isLearner ?? false,
      readAndWrite,
      members: list?.members.map(({ name }) => name) ?? null,
      alarms: [...new Set(alarms?.map(({ alarm }) => alarm))],
      offersHttp2,
      refusesTls,
    },
    seesNoLeader: raftStatus !== null && leaderId === null,
    ...(own && { peerUrls: own.peerUrls }),
    ...(list && { listed: list.members }),
    member: list === null ? null : describeMember(list, own?.id ?? null, leaderId, clusterVersion),
    database,
  };
}

function classifyFailure(error: Error): ReasonCode {
  if (getReasonCode(error) === 'authRejected') return 'authRejected';
  // The words of Node and OpenSSL, which have many codes for a failed handshake.
  const { message } = (error.cause ?? error) as Error;
  return /certificate|handshake|SSL|TLS/i.test(message) ? 'tlsFailed' : 'requestFailed';
}

async function readOffersHttp2(address: string): Promise<boolean | null> {
  return (await shakeHands(address, callTimeoutMs))?.offersHttp2 ?? null;
}

function describeMember(
  list: MemberList,
  id: string | null,
  leaderId: string | null,
  clusterVersion: string | null,
): Description['member'] {
  return {
    id,
    clusterId: list.clusterId,
    clusterVersion,
    isLeader: id !== null && id === leaderId,
    leaderId,
    members: list.members.map((member) => ({ id: member.id, name: member.name, isLearner: member.isLearner })),
  };
}

async function orNull<T>(call: Promise<T>): Promise<T | null> {
  try {
    return await call;
  } catch (error) {
    logIfProgrammingError(error);
    return null;
  }
}

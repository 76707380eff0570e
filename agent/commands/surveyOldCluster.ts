/** Queries the old cluster from this instance, for the preflight of AdoptCluster. Changes nothing there. */
import { lookup } from 'node:dns/promises';
import { isIPv4 } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { listClientAddresses, stripPort } from '#model/dns/addresses.ts';
import { canonicalName } from '#model/dns/dnsNames.ts';
import { selectOldSets } from '#model/dns/oldNames.ts';
import { selectComparedFlags } from '#model/process/oldFlags.ts';
import { type LegacyNames, parseEndpointAddress } from '#model/record/adoption.ts';
import { Fault } from '#model/reports/faults.ts';
import { oldLockKeys } from '#model/rules/adoptionSteps.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { createHostedZone } from '../clients/aws/hostedZone.ts';
import { connectToRunningEtcd } from '../clients/etcd/currentClient.ts';
import { createEtcdClient, type ListedMember } from '../clients/etcd/etcdClient.ts';
import { presentedToEtcd } from '../clients/etcd/etcdHttp.ts';
import { readV2Key, readV2State } from '../clients/etcd/etcdLockKeys.ts';
import { parseMetric, readCommandLine, readMetricsPage } from '../clients/etcd/etcdMetrics.ts';
import { probePeerPort } from '../clients/etcd/etcdPeerPort.ts';
import type { OldTrust } from '../duties/certificates/certificates.ts';
import { forbidsIntermediates } from '../host/chains.ts';
import { describeError } from '../host/errors.ts';
import { parsePem } from '../host/pem.ts';
import type { OldClusterSurvey, SurveyedMember } from '../protocol.ts';
import type { AdoptionContext } from './adoptionContext.ts';

const timeoutMs = 1_500;

/** @throws Fault `PreflightFailed` if the setting is missing, or the secret cannot be read */
export async function surveyOldCluster(context: AdoptionContext): Promise<OldClusterSurvey> {
  const { adopt, legacyNames } = (await context.record.read('settings')) ?? {};
  if (adopt === undefined) throw new Fault('PreflightFailed', 'the DynamoDB table does not have the setting adopt');
  await context.transport.trustOldCluster().catch((error: Error) => {
    throw new Fault('PreflightFailed', describeError(error));
  });
  const [oldNames, ...endpoints] = await Promise.all([
    readOldNames(legacyNames, context),
    ...adopt.endpoints.map(async (url) => {
      const [answer, problem, login] = await attempt(connectToOldMember(parseEndpointAddress(url), context));
      return { url, answer, problem, ...login };
    }),
  ]);
  const first = endpoints.find(({ answer }) => answer !== null)?.answer;
  const v2 = first ? await readV2State(first.address) : 'off';
  const [lockValue, ...surveyed] = await Promise.all([
    first && v2 === 'open' ? readV2Key(first.address, oldLockKeys[0]) : null,
    ...(first?.list.members ?? []).map((member) => surveyMember(member, context)),
  ]);
  const members = surveyed.map(({ member }) => member);
  // A member that has not answered this has a problem, for which the preflight refuses.
  const users = first?.users ?? surveyed.find((one) => one.users !== null)?.users ?? 'none';
  return {
    address: context.identity.address,
    endpoints: endpoints.map(({ answer, ...rest }) => ({ ...rest, clusterId: answer?.list.clusterId ?? '' })),
    members,
    releaseProblem: await tryToInstallRelease(members, context),
    servesV2: v2 !== 'off',
    lockValue,
    users: v2 === 'withUsers' ? 'v2' : users,
    ...(presentedToEtcd() !== null && judgeCrossSigning(await context.oldAccess.trust())),
    oldNames,
  };
}

function judgeCrossSigning({ authorities, chain }: OldTrust): Pick<OldClusterSurvey, 'crossSigning'> {
  if (forbidsIntermediates(parsePem(authorities).certificates, parsePem(chain).certificates))
    return { crossSigning: 'forbidden' };
  return chain === '' ? {} : { crossSigning: 'done' };
}

/** Returns a client that may read, with the credentials of the secret if the agents have no user yet. */
export async function connectToOldMember(address: string, { oldAccess }: AdoptionContext) {
  const { client: own, server: version, cluster: clusterVersion } = await connectToRunningEtcd(address, timeoutMs);
  // A member without a quorum may not answer this call.
  const [hasUsers, authProblem] = await attempt(own.authEnabled());
  const isDenied = hasUsers && (await attempt(own.probeAsRoot()))[1] !== '';
  const users = hasUsers === null ? null : classifyUsers(hasUsers, isDenied === true);
  const usesSecret = isDenied && presentedToEtcd() !== null;
  const credentials = usesSecret ? await oldAccess.credentials({ address, version }).catch(failLogin('')) : undefined;
  const client = credentials ? createEtcdClient({ address, version, clusterVersion, timeoutMs, credentials }) : own;
  if (credentials)
    await client
      .probeAsRoot()
      .catch(failLogin(credentials.identity ? 'with the field certificate of the secret: ' : ''));
  return {
    address,
    version,
    clusterVersion,
    client,
    credentials,
    users,
    authProblem,
    list: await client.members(),
  } as const;
}

class LoginFailed extends Error {}

const failLogin = (lead: string) => (error: Error) =>
  Promise.reject(new LoginFailed(`${lead}${describeError(error)}`, { cause: error }));

function classifyUsers(hasUsers: boolean, isDenied: boolean): OldClusterSurvey['users'] {
  if (!hasUsers) return 'none';
  return isDenied ? 'withoutAgent' : 'withAgent';
}

/** With what the member has answered about users; null: unknown. */
type Surveyed<Name extends string, Value> = Record<Name, Value> & { readonly users: OldClusterSurvey['users'] | null };

async function surveyMember(
  member: ListedMember,
  context: AdoptionContext,
): Promise<Surveyed<'member', SurveyedMember>> {
  const { id, name, peerUrls, isLearner } = member;
  const [address = ''] = listClientAddresses(member);
  const host = stripPort(address);
  const tls = presentedToEtcd() === null ? null : context.transport.peerIdentity();
  const [[answer, clientProblem, login], [, peerProblem], [found]] = await Promise.all([
    attempt(readMemberState(address, context)),
    attempt(probePeerPort(peerUrls[0] ?? '', tls, timeoutMs)),
    attempt(isIPv4(host) ? Promise.resolve({ address: host }) : lookup(host, 4)),
  ]);
  const { state = null, users = null } = answer ?? {};
  const ipv4 = found?.address ?? '';
  return {
    member: { id, name, peerUrls, isLearner, address, ipv4, clientProblem, peerProblem, state, ...login },
    users,
  };
}

async function readMemberState(
  address: string,
  context: AdoptionContext,
): Promise<Surveyed<'state', SurveyedMember['state']>> {
  const { client, version, clusterVersion, list, users, authProblem } = await connectToOldMember(address, context);
  const [[, readProblem], [alarms, alarmProblem], [database, sizeProblem], { metrics, atMs }, commandLine] =
    await Promise.all([
      attempt(client.linearizableRead()),
      attempt(client.alarms()),
      attempt(client.database()),
      readMetricsPage(address, timeoutMs).then((answer) => ({ metrics: answer, atMs: Date.now() })),
      readCommandLine(address, timeoutMs),
    ]);
  const quotaBytes = parseMetric(metrics, 'etcd_server_quota_backend_bytes');
  const compacted = parseMetric(metrics, 'etcd_debugging_mvcc_compact_revision');
  const state = {
    version,
    clusterVersion,
    clusterId: list.clusterId,
    // The preflight must not take a failed read for no users, no alarm or an empty database.
    readProblem: readProblem || authProblem || alarmProblem || sizeProblem,
    listed: list.members.map(({ id }) => id).sort(),
    alarms: [...new Set(alarms?.map(({ alarm }) => alarm))],
    databaseBytes: database?.bytes ?? 0,
    residentBytes: parseMetric(metrics, 'process_resident_memory_bytes') || 0,
    // The header has whole seconds.
    clockAheadMs: Date.parse(String(metrics?.headers.date)) + 500 - atMs || 0,
    ...(quotaBytes > 0 && { quotaBytes }),
    ...(!Number.isNaN(compacted) && { isCompacted: compacted > 0 }),
    ...(commandLine && { flags: selectComparedFlags(commandLine) }),
  };
  return { state, users };
}

async function tryToInstallRelease(members: readonly SurveyedMember[], { install }: AdoptionContext): Promise<string> {
  const [lowest] = members.flatMap(({ state }) => state?.version ?? []).sort(compareVersions);
  if (lowest === undefined) return '';
  const late = sleep(timeoutMs).then(() => `etcd ${lowest} is still being installed`);
  return Promise.race([install(lowest).then(() => '', describeError), late]);
}

async function readOldNames(names: LegacyNames | undefined, { aws }: AdoptionContext) {
  if (names === undefined) return { records: [], problem: '' };
  const { hostedZoneId, domain } = names;
  const [sets, problem] = await attempt(createHostedZone(aws).recordSets(hostedZoneId, canonicalName(domain)));
  return { records: selectOldSets(sets ?? [], domain), problem };
}

/** A reply has at most 24,000 characters. */
const longestProblem = 300;

function attempt<T>(
  call: Promise<T>,
): Promise<readonly [result: T | null, problem: string, login?: { hasLoginFailed: true } | false]> {
  return call.then(
    (result) => [result, ''],
    (error: Error) => [
      null,
      describeError(error).trim().slice(0, longestProblem),
      error instanceof LoginFailed && { hasLoginFailed: true },
    ],
  );
}

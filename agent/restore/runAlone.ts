/** Runs etcd with restored data, where no client finds it. */
import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { clientPort } from '#model/dns/addresses.ts';
import { buildEtcdArguments, type TlsFiles } from '#model/process/arguments.ts';
import { findExitReason } from '#model/process/exits.ts';
import { buildMetricsArguments } from '#model/process/monitoring.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { authRefusal, callEtcd } from '../clients/etcd/etcdCall.ts';
import { exchange, type TlsIdentity } from '../clients/http.ts';
import { etcdVariables } from '../host/etcdProcess.ts';
import { createElectionWatch, hasApplied, parseLastIndex } from './electionWatch.ts';
import { explainExit, NotLoaded } from './loadFailures.ts';

export interface StoppedMember {
  readonly name: string;
  /** X.Y.Z that wrote the data. */
  readonly version: string;
  /** With the log of the only member of a cluster. */
  readonly dataDir: string;
  readonly v2Api?: boolean;
  /** Serves only TLS with these files, and is reached by gRPC with this identity. From 3.0 on. Absent: plain HTTP. */
  readonly secure?: { readonly files: TlsFiles; readonly identity: TlsIdentity };
  /** For an etcd that gets no leader: it is ready once it has applied this entry. From 3.3 on. */
  readonly appliesUpTo?: number;
}

const quotaBytes = 16 * 1024 ** 3;
const callTimeoutMs = 5_000;
const pollMs = 200;
const exitKnownWithinMs = 500;
const stopMs = 60_000;
/** The reason of a crash stands before the stacks of all goroutines. */
const keptLogCharacters = 256 * 1024;
/** Before, `--unsafe-no-fsync` is missing or does not even write the log (CHANGELOG-3.4: pull request 12751). */
const skipsSyncFrom = '3.4.16';

/**
 * Runs etcd on a random loopback address until it has applied all entries of its log and `use` has ended. This also
 * brings the database up to date with the log. The caller syncs the files if it keeps them.
 * @param binary of this version
 * @param timeoutMs for the start and `use` together
 * @param use gets the address
 * @throws NotLoaded if etcd rejects the data, crashes with it or elects no leader; MachineUnfit as `explainExit`; Error
 * if it is killed, or does not answer within `timeoutMs`
 */
export async function runAlone<Result>(
  binary: string,
  member: StoppedMember,
  timeoutMs: number,
  use: (address: string) => Promise<Result>,
): Promise<Result> {
  const { version, secure, appliesUpTo } = member;
  const address = `127.255.${randomInt(1, 255)}.${randomInt(1, 255)}`;
  const alone = { address, members: [], clusterToken: '', clusterState: 'existing' } as const;
  const args = buildEtcdArguments({ ...member, ...alone, ...(secure && { tls: secure.files }) });
  args.push(...buildMetricsArguments(version, address));
  // etcd commits its database for each revoked lease in the log, and for each deleted user or role.
  if (compareVersions(version, skipsSyncFrom) >= 0) args.push('--unsafe-no-fsync');
  // The database may be larger than etcd's default allows.
  if (getMinorFacts(version).dataApi === 'v3') args.push(`--quota-backend-bytes=${quotaBytes}`);
  // Ends etcd if this process is killed.
  const limit = String(Math.ceil((timeoutMs + stopMs) / 1000));
  const etcd = spawn('timeout', [`--kill-after=${stopMs / 1000}`, limit, binary, ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...process.env, ...etcdVariables(binary) },
  });
  let logEnd = '';
  let lastIndex: number | null = null;
  etcd.stderr.on('data', (chunk: Buffer) => {
    logEnd = `${logEnd}${chunk}`.slice(-keptLogCharacters);
    lastIndex ??= parseLastIndex(logEnd);
  });
  const ended = once(etcd, 'close');
  const getLastMessage = () => findExitReason(logEnd) ?? 'it has logged nothing';

  async function requireRunning(): Promise<void> {
    // A signal can mean a lack of memory, so it does not show that the data is damaged.
    if (etcd.signalCode) throw new Error(`etcd ${version} was ended by ${etcd.signalCode}: ${getLastMessage()}`);
    if (etcd.exitCode === null) return;
    // The end of the log can arrive after the exit.
    await ended;
    throw explainExit(version, etcd.exitCode, logEnd);
  }

  const deadlineMs = performance.now() + timeoutMs;
  const electsNoLeader = createElectionWatch(address);
  const isReady = () => (appliesUpTo === undefined ? answersReads(address, member) : hasApplied(address, appliesUpTo));
  try {
    while (!(await isReady())) {
      await requireRunning();
      if (lastIndex !== null && (await electsNoLeader(lastIndex)))
        throw new NotLoaded(`etcd ${version} has applied the restored log, but elects no leader: ${getLastMessage()}`);
      if (performance.now() > deadlineMs)
        throw new Error(
          `etcd ${version} did not apply the restored log within ${timeoutMs / 1000} s: ${getLastMessage()}`,
        );
      await sleep(pollMs);
    }
    return await use(address).catch(async (error: Error) => {
      // A damaged page crashes etcd when it is read. The call fails shortly before the exit is known.
      if (!(await answersReads(address, member))) await Promise.race([ended, sleep(exitKnownWithinMs)]);
      await requireRunning();
      throw error;
    });
  } finally {
    etcd.kill();
    await ended;
  }
}

/** Returns whether etcd has applied its log. A linearizable read waits for that, and so does its refusal under auth. */
async function answersReads(address: string, { version, secure }: StoppedMember): Promise<boolean> {
  const { gatewayPrefix } = getMinorFacts(version);
  const url = (path: string) => `http://${address}:${clientPort}${path}`;
  const body = { key: Buffer.from('any').toString('base64') };
  const headers = { 'content-type': 'application/json' };
  const request =
    gatewayPrefix === null
      ? { method: 'GET', url: url('/v2/keys/?quorum=true') }
      : { method: 'POST', url: url(`${gatewayPrefix}/kv/range`), headers, body: JSON.stringify(body) };
  try {
    const answer = await (secure === undefined
      ? exchange({ ...request, timeoutMs: callTimeoutMs })
      : callEtcd({ address, version, path: '/kv/range', body, credentials: secure, timeoutMs: callTimeoutMs }));
    return answer.status === 200 || authRefusal.test(answer.body);
  } catch {
    return false;
  }
}

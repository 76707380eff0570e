/** Decides after a boot whether this instance starts its member, joins, or waits. */
import { existsSync } from 'node:fs';
import { type MemberSpec, serving } from '#etcd/arguments.ts';
import { bootDecision } from '#etcd/bootstrap.ts';
import type { AgentPhase } from '#etcd/phase.ts';
import type { BootstrapRecord } from '#etcd/record.ts';
import { systemClock } from '../host/clock.ts';
import { commandOf, type EtcdCommand } from '../host/etcdProcess.ts';
import type { Releases } from '../host/releases.ts';
import { createAdoptionWait } from './adoption.ts';
import { storedDataFile } from './goDormant.ts';
import { type JoinOptions, join } from './join.ts';
import { createResumption, type ResumeOptions, type Resumption } from './resume.ts';
import { setAsideReason } from './setAsideNote.ts';
import type { Transport } from './transport.ts';

export interface BootOptions extends Omit<JoinOptions, 'install' | 'transport' | 'files'>, ResumeOptions {
  readonly releases: Releases;
  readonly transport: Pick<
    Transport,
    'secure' | 'secureWithNewCertificates' | 'ofNewMembers' | 'files' | 'present' | 'trustOldCluster'
  >;
}

const firstPollMs = 200;
const longestPollMs = 2_000;
const installPauseMs = 2_000;

/** Resolves once there is a member to start. Retries until then, and logs the reason for waiting. */
export async function boot(options: BootOptions): Promise<EtcdCommand> {
  const spec = await memberToRun(options);
  const binary = await ensureInstalled(options, spec.version);
  return commandOf(binary, spec);
}

/** Returns the version X.Y.Z of a command that `boot` returned. */
export function versionOf({ binary }: EtcdCommand): string {
  return binary.split('/').at(-2) ?? '';
}

async function memberToRun(options: BootOptions): Promise<MemberSpec> {
  const { identity, disk, log, enter, clock = systemClock } = options;
  const resumption = createResumption(options);
  const awaitsAdoption = createAdoptionWait(options);
  let logged = '';
  for (let pollMs = firstPollMs; ; pollMs = Math.min(pollMs * 1.5, longestPollMs)) {
    try {
      const { spec, phase, reason } = await decideStart(options, resumption, awaitsAdoption);
      if (spec !== null) return spec;
      enter(phase, reason);
      if (reason !== logged)
        log('waiting', { phase, reason, instance: identity.instanceId }, phase === 'awaitingJoin' ? 'error' : 'info');
      logged = reason;
    } catch (error) {
      const reason = `cannot decide what to start: ${(error as Error).message}`;
      enter(disk.claim() !== null ? 'starting' : 'awaitingBootstrap', reason);
      log('start not decided', { error: (error as Error).message }, 'warn');
    }
    await clock.sleep(pollMs);
  }
}

interface StartState {
  readonly spec: MemberSpec | null;
  readonly phase: AgentPhase;
  readonly reason: string;
}

async function decideStart(
  options: BootOptions,
  resumption: Resumption,
  awaitsAdoption: ReturnType<typeof createAdoptionWait>,
): Promise<StartState> {
  const { identity, disk, record, log } = options;
  // The cluster may already run from the stored data. A second member with this identity would serve a diverged
  // history.
  if (existsSync(storedDataFile(options.layout)))
    return {
      spec: null,
      phase: 'leaving',
      reason: 'the data of this member is stored for the next start of the cluster',
    };
  const aside = await setAsideReason(options);
  if (aside !== null) return { spec: null, phase: 'leaving', reason: aside };
  refuseCopy(options);
  refuseLoss(options);
  const saved = disk.member();
  // An existing member starts without the record, which may be unreachable.
  if (disk.hasMember() && saved !== null) {
    if (saved.tls !== undefined) await ensureCertificates(options);
    return starting(saved, 'the disk holds a member');
  }
  const bootstrap = await record.readBootstrap();
  const waiting = bootstrap === null || bootstrap.adopted ? await awaitsAdoption(bootstrap !== null) : null;
  if (waiting !== null) return { spec: null, phase: 'awaitingAdoption', reason: waiting };
  const started = await record.readStarted(identity.instanceId);
  const { action, reason } = bootDecision({
    instanceId: identity.instanceId,
    diskHasMember: disk.hasMember(),
    claimOnDisk: disk.claim(),
    bootstrap,
    claimInRecord: started?.claim ?? null,
  });
  if (action === 'awaitBootstrap') return { spec: null, phase: 'awaitingBootstrap', reason };
  if (bootstrap === null || (action === 'awaitJoin' && bootstrap.createdAt === undefined))
    return { spec: null, phase: 'awaitingJoin', reason };
  const { files } = options.transport;
  const prepareTransport = async () => {
    const transport = await options.transport.ofNewMembers();
    if (transport === 'plain') options.transport.present();
    else await ensureCertificates(options, action === 'awaitJoin');
    return transport;
  };
  if (action === 'awaitJoin') {
    const install = (version: string) => ensureInstalled(options, version);
    // Without retries, so that another instance can take over.
    const resumed = await resumption.step({
      prepareTransport,
      files,
      clusterToken: bootstrap.clusterToken,
      origin: bootstrap,
      install: options.releases.install,
    });
    if (resumed !== null)
      return resumed.spec === null ? { ...resumed, phase: 'joining' } : starting(resumed.spec, resumed.reason);
    log('joining', { reason });
    options.enter('joining', reason);
    const spec = await join({ ...options, transport: await prepareTransport(), files, install });
    if (spec === null) return { spec, phase: 'joining', reason: 'the cluster has changed: checking again' };
    return decided(options, spec, reason);
  }
  const transport = await prepareTransport();
  if (action === 'formNew') {
    const claim = disk.claim() ?? disk.newClaim();
    if (!(await record.claimStart(identity.instanceId, claim, identity.zone))) {
      const lost = `the member ${identity.instanceId} was started before, on a disk that no longer exists`;
      return { spec: null, phase: 'awaitingJoin', reason: lost };
    }
  }
  return decided(options, { ...specOf(options, bootstrap), ...serving(transport, files) }, reason);
}

/**
 * @param withNewCertificates whether those on disk may belong to an authority that no longer exists @throws Error with
 * the reason for waiting
 */
async function ensureCertificates({ transport }: BootOptions, withNewCertificates = false): Promise<void> {
  try {
    await (withNewCertificates ? transport.secureWithNewCertificates() : transport.secure());
  } catch (error) {
    throw new Error(`there are no certificates yet: ${(error as Error).message}`, { cause: error });
  }
}

/**
 * Sets aside the data of another instance, such as a copied volume. Two members with one identity would violate raft's
 * guarantees.
 */
function refuseCopy({ identity, disk, log }: BootOptions): void {
  const owner = disk.owner();
  if (owner === null || owner === identity.instanceId || !disk.hasMember()) return;
  const kept = disk.setAside('copied');
  log('data of another instance set aside', { owner, instance: identity.instanceId, kept }, 'error');
}

/**
 * Sets aside a disk that etcd has written to and that no longer has a log. Under the old id, the member would have
 * forgotten its votes.
 */
function refuseLoss({ identity, disk, log }: BootOptions): void {
  if (!disk.hasRun() || disk.hasMember()) return;
  const kept = disk.setAside('wiped');
  log('the data of this member is missing', { instance: identity.instanceId, kept }, 'error');
}

function decided({ identity, disk, log }: BootOptions, spec: MemberSpec, reason: string): StartState {
  disk.own(identity.instanceId);
  disk.keepMember(spec);
  log('member decided', { reason, version: spec.version, state: spec.clusterState });
  return starting(spec, reason);
}

function starting(spec: MemberSpec, reason: string): StartState {
  return { spec, phase: 'starting', reason };
}

function specOf({ identity, layout }: BootOptions, bootstrap: BootstrapRecord): MemberSpec {
  return {
    name: identity.instanceId,
    version: bootstrap.etcdVersion,
    dataDir: layout.dataDir,
    address: identity.address,
    members: bootstrap.members.map(({ name, peerUrl }) => ({ name, peerUrl })),
    clusterToken: bootstrap.clusterToken,
    clusterState: 'new',
  };
}

async function ensureInstalled(options: BootOptions, version: string): Promise<string> {
  const { releases, enter, log, clock = systemClock } = options;
  for (;;) {
    const there = releases.installed(version);
    if (there !== null) return there;
    enter('installingRelease', `etcd ${version} is being installed`);
    try {
      return await releases.install(version);
    } catch (error) {
      enter('installingRelease', (error as Error).message);
      log('release not installed', { version, error: (error as Error).message }, 'error');
      await clock.sleep(installPauseMs);
    }
  }
}

/** The second step of the agent's start: the parts that run and observe the member. They start nothing yet. */
import { withListenAddress } from '#model/process/arguments.ts';
import { createBackups } from '../duties/archive/backups.ts';
import { getCommandVersion } from '../duties/boot/boot.ts';
import { createHostChecks } from '../duties/boot/failingData.ts';
import { createFence } from '../duties/boot/fence.ts';
import { createStartGuard, type StartGuard } from '../duties/boot/startGuard.ts';
import { createCertificates } from '../duties/certificates/certificates.ts';
import { createClientAccess } from '../duties/certificates/clientAccess.ts';
import { createOldAccess } from '../duties/certificates/oldAccess.ts';
import { createTransport } from '../duties/certificates/transport.ts';
import { withWaitForAuth } from '../duties/dns/afterAuth.ts';
import { createDns } from '../duties/dns/dns.ts';
import { withOldNames } from '../duties/dns/oldNames.ts';
import { withTargets } from '../duties/dns/targets.ts';
import type { AgentBasics } from '../duties/runtime/basics.ts';
import type { AgentContext } from '../duties/runtime/context.ts';
import { type CrashLog, createCrashLog } from '../duties/runtime/crashLog.ts';
import { createDisk } from '../duties/runtime/disk.ts';
import { createMemberNotes } from '../duties/runtime/memberNotes.ts';
import { createMembershipTurns } from '../duties/runtime/membershipTurns.ts';
import { createSupervisor } from '../duties/runtime/supervise.ts';
import { createClusterView } from '../duties/runtime/view/clusterView.ts';
import { type Observation, observe } from '../duties/runtime/view/observe.ts';
import { createOtherMembers } from '../duties/runtime/view/otherMembers.ts';
import { createPeerProbes, type PeerProbes } from '../duties/runtime/view/peerProbes.ts';
import { shareObservations } from '../duties/runtime/view/shareObservations.ts';
import { shareRegions } from '../duties/runtime/view/shareRegions.ts';
import { createTuning } from '../duties/settings/tuning.ts';
import { requestStacks } from '../host/etcdSignals.ts';
import type { AgentEnvironment } from '../host/layout.ts';
import { chooseEtcdProcess } from '../host/supervisors.ts';

type ForDuties = 'disk' | 'notes' | 'supervisor' | 'fence' | 'transport' | 'tuning' | 'turns' | 'dns' | 'backups';
type ForReading = 'readClusterView' | 'probes' | 'others' | 'observe';

export interface MemberParts extends AgentBasics, Pick<AgentContext, ForDuties | ForReading> {
  readonly guard: StartGuard;
  readonly crashLog: CrashLog;
  readonly oldAccess: ReturnType<typeof createOldAccess>;
  /** As `observe`, but returns the last observation if a new one takes longer than this. */
  readonly observeWithin: (patienceMs: number) => Promise<Observation>;
}

export function createMemberParts(basics: AgentBasics, environment: AgentEnvironment): MemberParts {
  const { identity, layout, volume, aws, record, clock } = basics;
  const turns = createMembershipTurns(basics);
  const disk = createDisk(layout, volume);
  const certificates = createCertificates(basics);
  const oldAccess = createOldAccess(aws, record, basics.log);
  const transport = createTransport({ ...basics, disk }, certificates, oldAccess, createClientAccess(basics));
  const readRegions = shareRegions(basics);
  const readClusterView = createClusterView(basics, readRegions, turns, transport.ofClients, () => probes.peerPorts());
  const probes: PeerProbes = createPeerProbes({ ...basics, transport, readClusterView });
  const tuning = createTuning({ ...basics, readClusterView, transport }, getCommandVersion);
  const notes = createMemberNotes(layout.state);
  const hostChecks = createHostChecks(basics, environment.listenAddress ?? identity.address);
  const guard = createStartGuard({ ...basics, disk, notes, readClusterView, turns }, hostChecks);
  const fence = createFence({ ...basics, disk, notes, readClusterView }, readRegions);
  const crashLog = createCrashLog(basics);
  const supervisor = createSupervisor(basics, {
    etcd: chooseEtcdProcess(environment),
    state: layout.state,
    versionOf: getCommandVersion,
    requestStacks: () => requestStacks(environment),
    isOfFlags: tuning.explainsExit,
    crashLog,
    async beforeStart(command, cause) {
      const decision = (await fence.decide(cause)) ?? (await guard.decide(command, cause));
      if (!('binary' in decision)) return decision;
      await tuning.readLog();
      const access = await transport.prepareStart(getCommandVersion(decision));
      if ('hold' in access) return access;
      const tuned = tuning.applied({
        ...decision,
        arguments: withListenAddress(decision.arguments, environment.listenAddress),
      });
      return { ...tuned, arguments: [...tuned.arguments, ...access.flags] };
    },
  });
  const observations = shareObservations(
    () => observe(identity, supervisor, transport),
    () => supervisor.pid,
    clock,
  );
  return {
    ...basics,
    turns,
    disk,
    notes,
    oldAccess,
    transport,
    tuning,
    guard,
    fence,
    crashLog,
    supervisor,
    readClusterView,
    probes,
    others: createOtherMembers(basics, readRegions),
    observe: observations.fresh,
    observeWithin: observations.within,
    dns: withOldNames(withWaitForAuth(withTargets(createDns(basics), basics), basics), basics),
    backups: createBackups({ ...basics, observe: observations.fresh }),
  };
}

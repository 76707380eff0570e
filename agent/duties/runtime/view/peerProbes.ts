/** Probes the peer ports of the voters and of this member. model/rules/peerPorts.ts has the pace, and judges the results. */
import { isAt } from '#model/dns/addresses.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import type { PeerReport } from '#model/rules/peerLinks.ts';
import {
  isProbeDue,
  judgePorts,
  type ProbeHistory,
  probeTimeoutMs,
  withAnswer,
  withFailure,
  withProbe,
} from '#model/rules/peerPorts.ts';
import { probePeerPort } from '../../../clients/etcd/etcdPeerPort.ts';
import type { TlsIdentity } from '../../../clients/http.ts';
import { logIfProgrammingError } from '../../../host/errors.ts';
import { remembered } from '../../../host/remembered.ts';
import type { AgentBasics } from '../basics.ts';
import type { Transport } from '../services/transport.ts';
import type { ReadClusterView } from './clusterView.ts';
import type { Observation } from './observe.ts';

export interface PeerProbes {
  /** Sends the probes that are due, and does not wait for them. Must be called every few seconds. */
  round(observation: Pick<Observation, 'pid' | 'listed' | 'status'>): void;
  /** As in `PeerReport`. */
  peerPorts(): PeerReport['peerPorts'];
}

export interface ProbeSources extends Pick<AgentBasics, 'identity' | 'clock'> {
  readonly transport: Pick<Transport, 'peerIdentity'>;
  readonly readClusterView: ReadClusterView;
}

type Target = Pick<KnownMember, 'id' | 'peerUrls' | 'isLearner'>;

/** A learner lists no members, and neither does an etcd that has had no leader since its start. The others then do. */
const listValidMs = 20_000;

/** The same object for the same files, so that they are parsed only once. */
const keepIdentity = remembered(
  (certificate: string, key: string, authorities: string): TlsIdentity => ({ certificate, key, authorities }),
);

export function createPeerProbes(
  { identity, clock, transport, readClusterView }: ProbeSources,
  probe = probePeerPort,
): PeerProbes {
  const histories = new Map<string, ProbeHistory>();
  let listed: readonly Target[] = [];
  let listedAtMs = clock.monotonicMs();
  let probedPid: number | null = null;
  let servedAtMs: number | null = null;

  const isOwn = ({ peerUrls }: Target): boolean => isAt(peerUrls, identity.address);

  function update(id: string, change: (history: ProbeHistory) => ProbeHistory): void {
    const history = histories.get(id);
    if (history !== undefined) histories.set(id, change(history));
  }

  /** Returns undefined if this agent lacks the certificate, as before its own step of a migration to TLS. */
  function findIdentity(peerUrl: string): TlsIdentity | null | undefined {
    if (!peerUrl.startsWith('https:')) return null;
    try {
      const { certificate, key, authorities } = transport.peerIdentity();
      return keepIdentity(certificate, key, authorities);
    } catch (error) {
      logIfProgrammingError(error);
      return undefined;
    }
  }

  async function send({ id, peerUrls: [peerUrl = ''] }: Target): Promise<void> {
    const tls = findIdentity(peerUrl);
    if (tls === undefined) return void histories.delete(id);
    const sentAtMs = clock.monotonicMs();
    histories.set(id, withProbe(histories.get(id), sentAtMs));
    try {
      await probe(peerUrl, tls, probeTimeoutMs);
      update(id, (history) => withAnswer(history, sentAtMs, clock.monotonicMs()));
    } catch (error) {
      logIfProgrammingError(error);
      update(id, (history) => withFailure(history, sentAtMs));
    }
  }

  async function listThroughOthers(): Promise<void> {
    listed = (await readClusterView('members')).state?.members ?? listed;
  }

  /** The others tell a restart from a closed port by the state of this member's own port. */
  function noteOwnEtcd({ pid, status }: Pick<Observation, 'pid' | 'status'>, own: Target | undefined): void {
    if (pid !== probedPid) {
      if (own !== undefined) histories.delete(own.id);
      servedAtMs = null;
    }
    if (status.leaderId !== null) servedAtMs = clock.monotonicMs();
    probedPid = pid;
  }

  return {
    round({ pid, listed: current, status }) {
      const nowMs = clock.monotonicMs();
      if (current !== undefined) [listed, listedAtMs] = [current, nowMs];
      else if (pid !== null && nowMs - listedAtMs >= listValidMs) {
        listedAtMs = nowMs;
        void listThroughOthers();
      }
      const own = listed.find(isOwn);
      noteOwnEtcd({ pid, status }, own);
      const targets = own === undefined ? [] : listed.filter((member) => member === own || !member.isLearner);
      for (const id of histories.keys()) if (!targets.some((target) => target.id === id)) histories.delete(id);
      for (const target of targets) if (isProbeDue(histories.get(target.id), nowMs)) void send(target);
    },
    peerPorts() {
      const own = listed.find(isOwn);
      return own === undefined ? undefined : judgePorts(histories, { id: own.id, servedAtMs }, clock.monotonicMs());
    },
  };
}

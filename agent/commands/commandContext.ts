/** What the commands of an upgrade need from the agent. */

import { Fault } from '#model/reports/faults.ts';
import { holdsLock } from '#model/rules/lockRules.ts';
import type { ClusterRecord } from '../clients/aws/record.ts';
import type { EtcdMembership, EtcdMembershipOptions } from '../clients/etcd/etcdMembership.ts';
import type { Draining } from '../duties/dns/drain.ts';
import type { AgentContext } from '../duties/runtime/context.ts';
import type { Disk } from '../duties/runtime/disk.ts';
import type { Transport } from '../duties/runtime/services/transport.ts';
import type { Download } from '../host/bucket.ts';
import type { Description } from '../protocol.ts';

export interface CommandContext
  extends Draining,
    Pick<
      AgentContext,
      | 'identity'
      | 'clock'
      | 'etcd'
      | 'upload'
      | 'uploadData'
      | 'layout'
      | 'supervisor'
      | 'turns'
      | 'pause'
      | 'interventions'
      | 'reports'
      | 'log'
      | 'readClusterView'
      | 'observe'
    > {
  readonly disk: Pick<
    Disk,
    | 'hasMember'
    | 'member'
    | 'registration'
    | 'keepMember'
    | 'previousMember'
    | 'keepPreviousMember'
    | 'failedSwap'
    | 'noteFailedSwap'
  >;
  readonly record: Pick<
    ClusterRecord,
    | 'audit'
    | 'read'
    | 'readHash'
    | 'readPresence'
    | 'replaceAgreements'
    | 'replaceBackup'
    | 'replaceComparison'
    | 'requestBackup'
    | 'writeCopy'
    | 'writeHashRequest'
  >;
  readonly describe: () => Promise<Description>;
  /**
   * Installs a release if it is missing.
   * @returns path of the binary @throws as `Releases.install`
   */
  readonly install: (version: string) => Promise<string>;
  /** Writes this member's own key through its etcd, and reads it back. Throws etcd's message. */
  readonly writeOwnKey: () => Promise<void>;
  /** Membership calls through one member. */
  readonly membership: (context: EtcdMembershipOptions) => EtcdMembership;
  readonly transport: Pick<
    Transport,
    'files' | 'obtain' | 'read' | 'startedWith' | 'onDisk' | 'state' | 'isShown' | 'present'
  >;
  /** Seconds that the etcd at an address has been running; null if it does not report them. */
  readonly uptimeSeconds: (address: string) => Promise<number | null>;
  readonly download: Download;
  /** When the command was received, in milliseconds of the monotonic clock. */
  readonly receivedAtMs: number;
  /** Fencing token of the operation that sent the command. */
  readonly fencingToken: number;
  /** Whether a command with a newer fencing token was received. */
  readonly isSuperseded: () => boolean;
  /**
   * Whether no task waits for the command, as after an operator has stopped the execution. The command then begins no
   * change. It does not fail, because a task that has only timed out sends it again.
   */
  readonly isAbandoned: () => boolean;
}

export const abandonedReason = 'no execution waits for this step';

/**
 * Checks before each change that the operation still holds the lock.
 * @throws Fault `StaleToken`; Error if the record cannot be read
 */
export async function requireLock({ record, isSuperseded, fencingToken, identity }: CommandContext): Promise<void> {
  const lock = await record.read('lock');
  if (!isSuperseded() && holdsLock(lock, fencingToken)) return;
  throw new Fault(
    'StaleToken',
    `${identity.instanceId} rejected the command: its fencing token ${fencingToken} is stale (current token ${lock?.token ?? 0}, ${lock?.holder === undefined ? 'lock free' : `held by ${lock.holder}`})`,
  );
}

/**
 * Follows what was taken back from clients: rights of users, and certificates. etcd reads the list of revoked
 * certificates for each new connection, but only a restart ends the open ones.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RevocationRecord } from '#model/record/authorityRecord.ts';
import { listRevoked, selectUnexpired, takesRevocationList } from '#model/security/revocations.ts';
import type { TakenBack } from '#model/security/transport.ts';
import { describeError } from '../../host/errors.ts';
import { isThere, makeFolder, writeDurably } from '../../host/files.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { AccessAtStart } from '../runtime/services/transport.ts';
import { encodeRevocationList } from './revocationList.ts';

export interface ClientAccess {
  /** Reads the record if that is due, and keeps the list on the disk whole. */
  refresh(): Promise<void>;
  /** What an etcd that starts now no longer serves; null until this agent has read the record. */
  current(): TakenBack | null;
  /**
   * @param version X.Y.Z
   * @param before of the last start on this instance
   */
  prepareStart(version: string, before: TakenBack): Promise<AccessAtStart>;
}

const readEveryMs = 10_000;
/** A member that has run before starts without the record too. */
const startWaitMs = 3_000;

export function createClientAccess({ layout, volume, record, clock, log }: AgentBasics): ClientAccess {
  const path = join(layout.tls, 'revoked.crl');
  let revocations: readonly RevocationRecord[] = [];
  let list: Buffer | null = null;
  let known: TakenBack | null = null;
  let readAtMs = Number.NEGATIVE_INFINITY;

  async function read(): Promise<void> {
    const before = revocations;
    const [access, added] = await Promise.all([record.readAccess(), record.readRevocations(before.length)]);
    // Another call may have read more meanwhile.
    if (before.length + added.length > revocations.length) {
      revocations = [...before, ...added];
      const serials = selectUnexpired(listRevoked(revocations), clock.awsMs()).map(({ serial }) => serial);
      list = encodeRevocationList(serials);
      log('revoked client certificates', { count: serials.length });
    }
    // First, so that no restart is due for a list that etcd could not read.
    keepList();
    known = { withdrawals: access?.withdrawals ?? 0, revocations: revocations.length };
    readAtMs = clock.monotonicMs();
  }

  /** etcd refuses every client while the file is missing or damaged. */
  function keepList(): void {
    const wanted = list;
    if (wanted === null) return;
    volume.use(() => {
      if (isThere(path) && readFileSync(path).equals(wanted)) return;
      makeFolder(layout.tls, 0o755);
      writeDurably(path, wanted, 0o644);
    });
  }

  async function readBeforeStart(): Promise<void> {
    const reading = read().catch((error: Error) =>
      log('revoked client certificates not read', { error: describeError(error) }, 'warn'),
    );
    await Promise.race([reading, clock.sleep(startWaitMs)]);
  }

  return {
    async refresh() {
      keepList();
      if (clock.monotonicMs() - readAtMs >= readEveryMs) await read();
    },
    current: () => known,
    async prepareStart(version, before) {
      if (known === null) await readBeforeStart();
      keepList();
      const hasList = isThere(path);
      const isListUnknown = !hasList && (before.revocations > 0 || !markersOnRoot(layout.state).ran.exists());
      if (known === null && isListUnknown)
        return { hold: 'the revoked client certificates could not be read from the cluster record' };
      const flags = hasList && takesRevocationList(version) ? [`--client-crl-file=${path}`] : [];
      return { flags, takenBack: known ?? before };
    },
  };
}

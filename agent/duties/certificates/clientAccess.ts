/**
 * Follows what was taken back from clients: rights of users, and certificates. etcd reads the list of revoked
 * certificates for each new connection, but only a restart ends the open ones.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RevocationRecord } from '#model/record/authorityRecord.ts';
import { listRevoked, selectUnexpired, takesRevocationList } from '#model/security/revocations.ts';
import type { TakenBack } from '#model/security/takenBack.ts';
import { describeError } from '../../host/errors.ts';
import { isThere, makeFolder, writeDurably } from '../../host/files.ts';
import { keptNote } from '../../host/keptNote.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { AccessAtStart } from '../runtime/services/transport.ts';
import { encodeRevocationList, isWholeList } from './revocationList.ts';

/** `before` is of the last start of etcd on this instance. */
export interface ClientAccess {
  /** Reads the record if that is due, and keeps the list on the disk whole. */
  refresh(before: TakenBack): Promise<void>;
  /** What an etcd that starts now no longer serves; null until this agent has read the record, and written the list. */
  current(): TakenBack | null;
  /** @param version X.Y.Z */
  prepareStart(version: string, before: TakenBack): Promise<AccessAtStart>;
}

const readEveryMs = 10_000;
/** A member that has run before starts without the record too. */
const startWaitMs = 3_000;

export function createClientAccess({ layout, volume, record, clock, log }: AgentBasics): ClientAccess {
  const path = join(layout.tls, 'revoked.crl');
  const markers = markersOnRoot(layout.state);
  /** On the other volume, so that a damaged list is repaired without the record. */
  const copy = keptNote(markers.revoked, null, log);
  let revocations: readonly RevocationRecord[] = [];
  /** As in the record; null until this agent has read that. */
  let list: Buffer | null = null;
  let known: TakenBack | null = null;
  let readAtMs = Number.NEGATIVE_INFINITY;

  async function read(): Promise<void> {
    const before = revocations;
    const [access, added] = await Promise.all([record.read('access'), record.readRevocations(before.length)]);
    // Another call may have read more meanwhile.
    if (list === null || before.length + added.length > revocations.length) {
      revocations = [...before, ...added];
      const serials = selectUnexpired(listRevoked(revocations), clock.awsMs()).map(({ serial }) => serial);
      copy.set({ revocations: revocations.length, serials });
      list = encodeRevocationList(serials);
      if (serials.length > 0) log('revoked client certificates', { count: serials.length });
    }
    // First, so that no restart is due for a list that etcd could not read.
    write(list);
    known = { withdrawals: access?.withdrawals ?? 0, revocations: revocations.length };
    readAtMs = clock.monotonicMs();
  }

  const readStored = (): Buffer => volume.use(() => (isThere(path) ? readFileSync(path) : Buffer.alloc(0)));

  function write(wanted: Buffer): void {
    if (readStored().equals(wanted)) return;
    volume.use(() => {
      makeFolder(layout.tls, 0o755);
      writeDurably(path, wanted, 0o644);
    });
  }

  /** Returns the revoked serials that this instance has last known; null if it has known none, or has lost them. */
  function recall(before: TakenBack): readonly string[] | null {
    // An agent of 2.0 keeps no copy, and restarts its member for each revocation.
    if (copy.value !== null) return copy.value.revocations < before.revocations ? null : copy.value.serials;
    return before.revocations === 0 && markers.ran.exists() ? [] : null;
  }

  /** etcd refuses every client while the file is missing or damaged. */
  function keepList(before: TakenBack): void {
    if (list !== null) return write(list);
    const serials = recall(before);
    if (serials === null) return;
    const [stored, recalled] = [readStored(), encodeRevocationList(serials)];
    // An agent of 2.0 can have added revocations since.
    if (!isWholeList(stored) || stored.length <= recalled.length) write(recalled);
  }

  async function readBeforeStart(): Promise<void> {
    const reading = read().catch((error: Error) =>
      log('revoked client certificates not read', { error: describeError(error) }, 'warn'),
    );
    await Promise.race([reading, clock.sleep(startWaitMs)]);
  }

  return {
    async refresh(before) {
      keepList(before);
      if (clock.monotonicMs() - readAtMs >= readEveryMs) await read();
    },
    current: () => known,
    async prepareStart(version, before) {
      if (known === null) await readBeforeStart();
      try {
        keepList(before);
      } catch (error) {
        // A full volume must not prevent the start, unless a revoked key would be served.
        log('list of revoked certificates not written', { error: describeError(error) }, 'error');
      }
      const hasList = isWholeList(readStored());
      if (!hasList && recall(before)?.length !== 0)
        return { hold: 'the revoked client certificates could not be read from the DynamoDB table, or written' };
      const flags = hasList && takesRevocationList(version) ? [`--client-crl-file=${path}`] : [];
      return { flags, takenBack: known ?? before };
    },
  };
}

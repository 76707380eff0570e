/**
 * The ways out that several refusals share. The code that reads the archive does not know its caller's input, so each
 * task fits the ways out of its faults to its own request. Pure.
 */
import { Fault, getWays } from '#model/reports/faults.ts';
import { joinFindings, type Wording } from '#model/reports/findings.ts';
import { toAmend, toStart, type WayOut } from '#model/reports/wayOut.ts';

export function refuseRecovery(cluster: string, ...reasons: readonly Wording[]): Fault {
  return new Fault('PreflightFailed', joinFindings(reasons, `cluster ${cluster} was not changed: `));
}

/** @param ignored the request's `ignore`, which the way out has to repeat */
export function toIgnore(goal: string, ignored: readonly string[] | undefined, ...added: readonly string[]): WayOut {
  return toAmend(goal, { ignore: [...new Set([...(ignored ?? []), ...added])] });
}

/** @param to ISO 8601. Absent: the operator chooses the time */
export function toRestoreEarlier(to?: string, goal = 'restore an earlier state, without the later writes'): WayOut {
  return to === undefined ? toAmend(goal, {}, { asks: { to: 'TIME' } }) : toAmend(goal, { to });
}

/** The last resort if no source can be restored as it is. */
export const toRestoreFile: WayOut = {
  ...toStart(
    'restore a file of etcdctl snapshot save, or the member/snap/db of a member (docs/archive.md#snapshot-files)',
    'RecoverCluster',
    { dryRun: true },
    { snapshot: 's3://BUCKET/KEY' },
  ),
  remark: 'Read the plan, and then run it without the dry run',
  isFinal: true,
};

/** Returns a handler for `catch` that throws a fault again, with each way out changed. */
export function rethrowFitted(fit: (way: WayOut) => WayOut): (error: Error) => never {
  return (error) => {
    if (!(error instanceof Fault)) throw error;
    throw new Fault(error.name, error.message, { ...error.facts, ways: getWays(error).map(fit), cause: error });
  };
}

const setsTime = ({ kind, input, asks }: WayOut): boolean => kind === 'amend' && 'to' in { ...input, ...asks };

interface RequestedSource {
  readonly action: string;
  readonly snapshot?: string | null;
  readonly ignore?: readonly string[] | undefined;
}

/** In a recovery, a time needs the confirmation, and excludes an undo and a snapshot file. */
export function fitToRecovery(way: WayOut, { action, snapshot, ignore }: RequestedSource, cluster: string): WayOut {
  if (!setsTime(way)) return way;
  const input = { ...way.input, confirm: cluster };
  if (snapshot == null) return { ...way, input, ...(action === 'undo' && { omits: ['action'] }) };
  const others = ignore?.includes('empty') && { ignore: ignore.filter((check) => check !== 'empty') };
  return { ...way, input: { ...input, ...others }, omits: ['snapshot', 'acceptDatabaseFile'] };
}

/** A time replaces the selection of deleted keys. Like that selection, it must overwrite no key. */
export function fitToDeletions(way: WayOut, request: WayOut['input']): WayOut {
  if (!setsTime(way)) return way;
  const selectors = ['deletedInRevision', 'deletedSince', 'deletedUntil', 'deletedBy'] as const;
  const writes = Boolean(request.put || request.dryRun);
  const mayLackRange = request.deletedInRevision !== undefined && request.prefix === '';
  return {
    ...way,
    input: { ...way.input, ...(writes && { onlyMissing: true }) },
    ...(mayLackRange && { asks: { ...way.asks, prefix: 'PREFIX' } }),
    omits: selectors.filter((field) => request[field] !== undefined),
  };
}

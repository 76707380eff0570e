/**
 * Decides what etcd did with a request (etcd: server/etcdserver/{apply,txn}). The log also has the requests that etcd
 * refused. Where releases differ, the outcome is unknown: the members can run two of them.
 */
import {
  listWrites,
  noLease,
  type Operation,
  type Range,
  type Read,
  requestedRange,
  type Sender,
  type Write,
} from './requests.ts';
import type { State } from './state.ts';
import { type Access, findFirstForbiddenKey, isRoot, permits } from './users.ts';

export type Failure =
  'comparison failed' | 'permission denied' | 'no space' | 'corrupt alarm' | 'lease not found' | 'key not found';

/** What the chosen branches of a transaction do. */
interface Steps {
  readonly writes: Write[];
  /** Whether the revisions of all reads exist. */
  canRead: boolean;
}

/** Whether etcd lets a request pass a check; null if that is unknown. */
type Verdict = boolean | null;

const both = (one: Verdict, other: Verdict) => (one === false || other === false ? false : one && other);
/** Turns a refusal into "unknown", for a check that only some releases or members make. */
const doubtRefusal = (verdict: Verdict) => verdict || null;

function every<Item>(items: Iterable<Item>, check: (item: Item) => Verdict): Verdict {
  let verdict: Verdict = true;
  for (const item of items) verdict = both(verdict, check(item));
  return verdict;
}

/** Returns the writes that etcd made, or why it made none; null if that is unknown. */
export function decideOutcome(state: State, sender: Sender, operation: Operation): readonly Write[] | Failure | null {
  if (state.alarms.corrupt.size > 0) return 'corrupt alarm';
  const hasSpace = state.alarms.noSpace.size === 0 || needsNoSpace(operation);
  if (hasSpace === false) return 'no space';
  const isPermitted = !state.users.isEnabled || doubtDuringAlarm(state, mayRun(state, sender, operation));
  if (isPermitted === false) return 'permission denied';
  const steps: Steps = { writes: [], canRead: true };
  if (!chooseSteps(state, operation, steps)) return null;
  const { writes, canRead } = steps;
  if (writes.length === 0) return 'comparison failed';
  // A read at a missing revision fails the transaction, but in some releases only on the member that answers.
  return findMissingLeaseOrKey(state, writes) ?? (hasSpace && isPermitted && canRead ? writes : null);
}

/** Returns whether etcd revoked a lease. */
export function revokes(state: State, sender: Sender, lease: string): Verdict {
  if (state.alarms.corrupt.size > 0) return false;
  return !state.users.isEnabled || doubtDuringAlarm(state, mayUseLease(state, sender, lease));
}

/** Some releases check no permissions during an alarm (etcd issue 22386). */
const doubtDuringAlarm = ({ alarms }: State, verdict: Verdict) =>
  alarms.noSpace.size > 0 ? doubtRefusal(verdict) : verdict;

/**
 * Returns whether etcd runs an operation during the alarm NOSPACE. Only that alarm refuses puts: the put that exceeds
 * the quota is stored, although its client gets an error.
 */
function needsNoSpace(operation: Operation): Verdict {
  const outer = operation.kind === 'transaction' ? [...operation.success, ...operation.failure] : [operation];
  const isNoPut = ({ kind }: Operation) => kind !== 'put';
  return outer.every(isNoPut) && doubtRefusal(listWrites(operation).every(isNoPut));
}

/**
 * Adds the reads and writes of the chosen branches to `steps`. Also nested transactions compare the state before the
 * first write. Returns false if the result of a comparison is unknown.
 */
function chooseSteps(state: State, operation: Operation, steps: Steps): boolean {
  if (operation.kind === 'read') steps.canRead &&= hasRevision(state, operation);
  else if (operation.kind !== 'transaction') steps.writes.push(operation);
  else {
    let holds: Verdict = true;
    for (const comparison of operation.comparisons) holds = both(holds, state.keys.holds(comparison));
    if (holds === null) return false;
    for (const step of holds ? operation.success : operation.failure)
      if (!chooseSteps(state, step, steps)) return false;
  }
  return true;
}

const hasRevision = (state: State, { revision }: Read) =>
  revision === 0 || (revision >= state.compacted && revision <= state.revision);

function findMissingLeaseOrKey({ keys }: State, writes: readonly Write[]): Failure | null {
  for (const write of writes) {
    if (write.kind !== 'put') continue;
    if (write.lease !== null && write.lease !== noLease && !keys.hasLease(write.lease)) return 'lease not found';
    if ((write.value === null || write.lease === null) && keys.get(write.key) === null) return 'key not found';
  }
  return null;
}

/** A transaction needs the permissions for both branches. */
function mayRun(state: State, sender: Sender, operation: Operation, isInner = false): Verdict {
  const may = (access: Access, range: Range) =>
    permits(state.users, sender, access, range) &&
    doubtRefusal(isRoot(state.users, sender.client) || range.key < range.end);
  // Before their check, some releases drop the reads on the members that do not answer.
  if (operation.kind === 'read') return doubtRefusal(may('read', operation));
  if (operation.kind === 'transaction') {
    const verdict = both(
      every(operation.comparisons, (one) => may('read', one)),
      every([...operation.success, ...operation.failure], (one) => mayRun(state, sender, one, true)),
    );
    return isInner ? doubtRefusal(verdict) : verdict;
  }
  const mayRead = !operation.readsPrevious || may('read', operation);
  if (operation.kind === 'delete') return both(may('write', operation), mayRead);
  const further = both(mayRead, mayUseLease(state, sender, operation.lease ?? noLease));
  return both(may('write', operation), isInner ? doubtRefusal(further) : further);
}

/** The client must be allowed to write all keys of the lease. */
function mayUseLease({ users, keys }: State, sender: Sender, lease: string): Verdict {
  const isAdmin = isRoot(users, sender.client);
  if (lease === noLease || (isAdmin && sender.authRevision >= users.revision)) return true;
  // Skips the keys that a permission covers anyway: a lease can have very many.
  for (let from = '\0'; ;) {
    const [key]: Iterable<string> = keys.keysWithLease(lease, from);
    if (key === undefined) return true;
    if (!permits(users, sender, 'write', requestedRange(key))) return isAdmin ? null : false;
    from = findFirstForbiddenKey(users, sender.client, 'write', key);
  }
}

/** The record of an upgrade after each of its tasks. Pure. */
import type { UpgradeRecord } from '#model/record/record.ts';
import { panicsOnV2Requests } from '#model/versions/hops.ts';
import { isOlderMinor } from '#model/versions/versions.ts';
import type { ReportedVersion } from '../../../agent/protocol.ts';
import type { CheckedUpgrade, Hop, UpgradePlan } from '../tasks.ts';
import { listPatches } from './revival.ts';
import { deletesV2KeysAgain, hasLeftV2ApiOff } from './v2Api.ts';
import { findTimeBefore } from './wayBack.ts';

export interface UpgradeBeginning {
  readonly cluster: string;
  /** ARN. */
  readonly execution: string;
  readonly token: number;
  /** ISO 8601 */
  readonly now: string;
  readonly request: CheckedUpgrade;
  readonly plan: UpgradePlan;
}

/** Returns the first record. A new upgrade only keeps what describes the log; a resumed one keeps everything. */
export function buildBegunUpgrade(previous: UpgradeRecord | null, beginning: UpgradeBeginning): UpgradeRecord {
  const { cluster, execution, token, now, request, plan } = beginning;
  const before = previous && withoutOptions(previous);
  const { pauseBetweenMembersSeconds } = request;
  const kept = {
    cluster,
    item: 'upgrade',
    execution,
    token,
    ...(request.until !== undefined && { until: request.until }),
    ...(pauseBetweenMembersSeconds > 0 && { pauseBetweenMembersSeconds }),
    ...(plan.bakeSeconds !== undefined && { bakeSeconds: plan.bakeSeconds }),
    ...describeV2Api(before, request, plan),
  } as const;
  if (before !== null && request.action === 'rollBack')
    return { ...before, ...kept, to: plan.to, ...(before.current && { current: { ...before.current, back: true } }) };
  if (before !== null && request.action !== 'upgrade')
    return { ...before, ...kept, v2Keys: resumeV2Keys(before, request), ...resumeForward(before, plan) };
  const { versionChange, downgradedTo } = before ?? {};
  // An unfinished hop of a halted upgrade must be confirmed first.
  const open = before?.endedAt === undefined && before?.current?.back !== true ? before?.current : undefined;
  const [first] = plan.hops;
  const running = listPatches(before).find(({ to }) => plan.order.some(({ version }) => version === to));
  return {
    ...kept,
    from: plan.from,
    to: plan.to,
    strategy: request.strategy,
    v2Keys: request.v2Keys,
    beganAt: now,
    done: [],
    ...(versionChange !== undefined && { versionChange }),
    ...(downgradedTo !== undefined && { downgradedTo }),
    ...(before && open && { current: open, timesBefore: { [open.to]: findTimeBefore(before, open) } }),
    ...(running && { earlierPatch: { from: running.from, to: running.to } }),
    // Later plans no longer have the earlier record, which allowed the revival.
    ...(first?.revives && { current: { from: first.from, to: first.to }, crashedOn: first.from }),
  };
}

/** A new upgrade keeps `hadV2Api`, because its rollback has to reverse the last hop of the halted one too. */
function describeV2Api(
  before: UpgradeRecord | null,
  { action, v2Api }: CheckedUpgrade,
  { from, hops }: UpgradePlan,
): Pick<UpgradeRecord, 'hadV2Api' | 'wantsV2Api'> {
  const hadV2Api = before !== null && hasLeftV2ApiOff(before) && (action !== 'upgrade' || !panicsOnV2Requests(from));
  const wantsV2Api = v2Api === true || (action === 'rollBack' && hops.at(-1)?.v2Api === true);
  return { ...(hadV2Api && { hadV2Api }), ...(wantsV2Api && { wantsV2Api }) };
}

function resumeV2Keys({ v2Keys }: UpgradeRecord, request: CheckedUpgrade): UpgradeRecord['v2Keys'] {
  return v2Keys === 'deleted' && deletesV2KeysAgain(request) ? 'delete' : v2Keys;
}

/** Each execution records its own. An operator who resumes or reverses an upgrade is not bound by its time. */
function withoutOptions(record: UpgradeRecord): UpgradeRecord {
  const {
    until: _until,
    pauseBetweenMembersSeconds: _pause,
    bakeSeconds: _bake,
    hasAlarmFired: _fired,
    ...rest
  } = record;
  return rest;
}

/** Returns to the original target if a rollback is no longer possible. */
function resumeForward({ current }: UpgradeRecord, { hops, to }: UpgradePlan): Partial<UpgradeRecord> {
  if (current?.back !== true || hops[0]?.kind === 'rollBack') return {};
  return { to, current: { from: current.from, to: current.to } };
}

/** The first hop that changes the v2 API shows whether the members served it before the upgrade. */
function withV2History(record: UpgradeRecord, { kind, turnsV2Api }: Hop): UpgradeRecord {
  if (turnsV2Api === 'off') return { hadV2Api: true, ...record };
  return turnsV2Api === 'on' && kind === 'restart' && !record.wantsV2Api ? { hadV2Api: false, ...record } : record;
}

export function withHop(before: UpgradeRecord, hop: Hop): UpgradeRecord {
  const { kind, from, to, deletesV2Keys } = hop;
  const record = withV2History(before, hop);
  // During a rollback, the record keeps the original hop until the end, because the rollback may be halted as well.
  if (kind === 'rollBack') return record;
  if (deletesV2Keys) return { ...record, current: { from, to, deletesV2Keys } };
  // The hop that deleted the keys was stopped before it was recorded.
  const v2Keys = record.current?.deletesV2Keys ? 'deleted' : record.v2Keys;
  if (kind !== 'downgrade') return { ...record, v2Keys, current: { from, to } };
  // Also after a rollback, the log has entries of the older release that no raft snapshot covers.
  const { versionChange: _, downgradedTo = to, ...rest } = record;
  return { ...rest, current: { from, to }, downgradedTo: isOlderMinor(to, downgradedTo) ? to : downgradedTo };
}

/** @param reported what the members reported after the last of them was upgraded */
export function withFinishedHop(
  record: UpgradeRecord,
  { to, deletesV2Keys }: Hop,
  reported: readonly ReportedVersion[],
  endedAt: string,
): UpgradeRecord {
  const { current: _, ...rest } = record;
  // It is empty for etcd 2.0, which has none.
  const clusterVersion = reported[0]?.clusterVersion || null;
  const raftIndex = Math.max(0, ...reported.map((member) => member.raftIndex));
  const changed = clusterVersion !== null && record.versionChange?.clusterVersion !== clusterVersion;
  return {
    ...rest,
    done: [...record.done, { to, endedAt }],
    ...(deletesV2Keys && { v2Keys: 'deleted' }),
    ...(changed && { versionChange: { clusterVersion, raftIndex } }),
  };
}

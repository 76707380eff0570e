/** Decides when an upgrade turns the v2 API off or on, and what the operator has to know about that. Pure. */

import type { UpgradeRecord } from '#model/record/record.ts';
import type { Wording } from '#model/reports/findings.ts';
import { toAmend, type WayOut } from '#model/reports/wayOut.ts';
import { panicsOnV2Requests } from '#model/versions/hops.ts';
import { needsV2Flag, servesV2Api } from '#model/versions/minors.ts';
import { isSupported } from '#model/versions/versions.ts';
import type { Survey } from '../../../agent/protocol.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import type { CheckedUpgrade, Hop } from '../tasks.ts';
import { type LadderFacts, plainHop } from './hop.ts';

export type V2Request = Pick<CheckedUpgrade, 'action' | 'v2Keys' | 'v2Api' | 'named'>;

/** Returns what the members, the record and the request mean for the v2 API and its keys. */
export function buildV2Facts(
  known: readonly Survey[],
  upgrade: UpgradeRecord | null,
  request: V2Request,
): Pick<LadderFacts, 'v2Keys' | 'v2Api' | 'wantsV2Api' | 'isV2ApiPartial' | 'deletesV2Keys'> {
  const { action, v2Keys } = request;
  const found = known.find((survey) => survey.v2Keys !== null)?.v2Keys ?? null;
  const isUnfinished = upgrade !== null && upgrade.endedAt === undefined;
  const continues = action !== 'upgrade' && isUnfinished;
  const deletes = v2Keys === 'delete' || (continues && upgrade.v2Keys === 'delete');
  const v2Api = known.some((survey) => survey.v2Api);
  // A hop deletes the keys before it restarts members without the v2 API. They cannot list the keys afterwards.
  const hasDeleted =
    (upgrade?.v2Keys === 'deleted' && !deletesV2KeysAgain(request)) ||
    (upgrade?.current?.deletesV2Keys === true && !v2Api);
  const wantsV2Api = continues && (upgrade.wantsV2Api === true || (action === 'rollBack' && hasLeftV2ApiOff(upgrade)));
  return {
    v2Keys: found,
    v2Api,
    wantsV2Api: wantsV2Api || request.v2Api === true,
    isV2ApiPartial: v2Api && known.some((survey) => !survey.v2Api),
    deletesV2Keys: deletes && !(isUnfinished && hasDeleted),
  };
}

type V2Facts = Pick<LadderFacts, 'versions' | 'v2Api' | 'isV2ApiPartial' | 'wantsV2Api'>;

/**
 * Marks the hops that turn the v2 API off or on. If the API is wanted and the hops end without it, adds a last round.
 * @param to release at the end of the hops
 */
export function withV2Changes(hops: readonly Hop[], facts: V2Facts, to: string): readonly Hop[] {
  const served = facts.versions.filter(isSupported).map((version) => servesV2Api(version, facts.v2Api));
  let isServedByAny = served.includes(true);
  let isServedByAll = !served.includes(false) && !facts.isV2ApiPartial;
  const marked = hops.map((hop): Hop => {
    const isServed = servesV2Api(hop.to, hop.v2Api);
    const turnsOff = isServedByAny && !isServed;
    const turnsOn = !isServedByAll && hop.v2Api;
    [isServedByAny, isServedByAll] = [isServed, isServed];
    return { ...hop, ...(turnsOff && { turnsV2Api: 'off' }), ...(turnsOn && { turnsV2Api: 'on' }) };
  });
  if (!facts.wantsV2Api || isServedByAll || !needsV2Flag(to)) return marked;
  return [...marked, { ...plainHop('restart', to, to), v2Api: true, turnsV2Api: 'on' }];
}

/**
 * Returns whether the members can start with the v2 API now.
 * @param versions null for a member that has not reported its release
 */
export function mayTurnV2ApiOn(versions: readonly (string | null)[]): boolean {
  return versions.every((version) => version !== null && !panicsOnV2Requests(version));
}

/** No way back waits for the clients: it may be urgent, and turns the API on again at its end. */
export function withV2Watches(hops: readonly Hop[], { ignoreV2Clients }: CheckedUpgrade): readonly Hop[] {
  const watches = ({ turnsV2Api, kind, revives }: Hop): boolean =>
    turnsV2Api === 'off' && !ignoreV2Clients && kind !== 'rollBack' && kind !== 'downgrade' && !revives;
  return hops.map((hop) => (watches(hop) ? { ...hop, watchesV2Clients: true } : hop));
}

/** Returns why the request cannot have the v2 API; null if it can, or does not ask for it. */
export function whyV2ApiIsRefused({ v2Api }: CheckedUpgrade, to: string): Wording | null {
  if (!v2Api || servesV2Api(to, true)) return null;
  return {
    text: `the v2 API is requested, but etcd ${to} has no v2 API: choose a target up to 3.5`,
    ways: [toAmend('upgrade without the v2 API', {}, { omits: ['v2Api'] })],
  };
}

export function warnOfV2Changes(hops: readonly Hop[], hasAuth: boolean): readonly string[] {
  const at = hops.findIndex(({ turnsV2Api, kind }) => turnsV2Api === 'off' && kind !== 'rollBack');
  if (at < 0) {
    const staysOn = hops.some(({ turnsV2Api }) => turnsV2Api === 'on') && hasAuth;
    return staysOn ? ['the users of etcd do not apply to the v2 API: every client can then change all v2 keys'] : [];
  }
  const change = `hop ${at + 1} turns the v2 API off`;
  if (!hops[at]?.watchesV2Clients) return [`${change} without looking for its clients, which then fail`];
  // The plan has watched the API for a first hop.
  if (at === 0) return [];
  return [`${change}. It first watches that API for a minute, and halts if a client uses it`];
}

/** Returns whether an upgrade may have turned the v2 API off, and has not ended where it was meant to. */
export function hasLeftV2ApiOff({ hadV2Api, v2Keys, current, done, to, endedAt }: UpgradeRecord): boolean {
  if (hadV2Api === false) return false;
  // Records of 2.0 have no `hadV2Api`. The keys are deleted only on the way to 3.6.
  if (v2Keys === 'deleted' || current?.deletesV2Keys) return true;
  return hadV2Api === true && (endedAt === undefined || current !== undefined || done.at(-1)?.to !== to);
}

/** Returns the release whose members have lost the v2 API by this upgrade, and could serve it again; null if none has. */
export function findReleaseWithoutV2Api(record: UpgradeRecord, reports: readonly MemberReport[]): string | null {
  if (!hasLeftV2ApiOff(record)) return null;
  const versions = reports.flatMap(({ description }) =>
    description?.auth?.servesV2 === false ? (description.etcd.version ?? []) : [],
  );
  return versions.filter(isSupported).find(needsV2Flag) ?? null;
}

/** A client can have written keys after their deletion. Only the first plan of an execution sees `named`. */
export function deletesV2KeysAgain({ v2Keys, named = [] }: Pick<CheckedUpgrade, 'v2Keys' | 'named'>): boolean {
  return v2Keys === 'delete' && named.includes('v2Keys');
}

/** Returns the way that turns the v2 API on. Its input also takes over the lock of a halted upgrade. */
export function buildV2Return(release: string): WayOut {
  const input = { to: release, v2Api: true };
  return { kind: 'back', machine: 'RollingUpgrade', input, goal: `turn the v2 API on again, with etcd ${release}` };
}

export function onlyTurnsV2ApiOn([first, ...later]: readonly Hop[]): boolean {
  return first?.kind === 'restart' && first.turnsV2Api === 'on' && later.length === 0;
}

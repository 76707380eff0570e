/** Reads the facts for the ways out of a halt, and adds those to a refusal. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { LockRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import { fallBackTo } from '../../agent/host/errors.ts';
import { readTrustedGenerations } from '../aws/authorityRecord.ts';
import { readGroup } from '../aws/group.ts';
import { listClusterInstancesIn } from '../aws/instances.ts';
import {
  isNeverCreated,
  readActiveRegions,
  readAdoption,
  readLock,
  readRegionChange,
  readSettings,
  readUpgrade,
} from '../aws/record.ts';
import { unlessSilent } from '../aws/silentRegion.ts';
import { findSuspectedPatch } from '../upgrade/decide/revival.ts';
import { listLeavingIds, stayingIds } from './decide/group.ts';
import type { MemberReport } from './decide/memberReports.ts';
import { addSilence, areAllSilent } from './decide/silence.ts';
import { formatWays, type HaltFacts, type WayOut } from './decide/wayOut.ts';
import { listWaysOut } from './decide/waysOut.ts';
import { readHaltedOperation } from './haltedOperation.ts';
import { readLockFacts } from './lockHolder.ts';
import { describeMembers } from './queryAgents.ts';
import { readAlarmStates } from './readAlarmStates.ts';
import { mayServeUnseen, readSilence } from './silence.ts';
import type { Explanation } from './tasks.ts';

/** A silent agent or service can be the reason for a halt, which must still be explained in time. */
const readWithinMs = 5_000;
const adviseWithinMs = 3 * readWithinMs;

type AlarmFacts = Pick<HaltFacts, 'firing' | 'hasUnreadAlarms'>;
const quietAlarms: AlarmFacts = { firing: [] };
const unreadAlarms: AlarmFacts = { firing: [], hasUnreadAlarms: true };

/** Returns undefined if the read fails or is late. */
export function readInTime<Fact>(read: Promise<Fact>, withinMs = readWithinMs): Promise<Fact | undefined> {
  return Promise.race([read, sleep(withinMs, undefined, { ref: false })]).catch(fallBackTo(undefined));
}

export async function readHaltFacts(lock: LockRecord, execution: string): Promise<HaltFacts> {
  const [upgrade, regionChange, { size, ...members }, alarms = unreadAlarms, adoption, trustedGenerations, operation] =
    await Promise.all([
      readUpgrade(),
      readRegionChange(),
      readMembers(execution),
      lock.purpose === 'RollingUpgrade' ? readInTime(readAlarms()) : quietAlarms,
      lock.purpose === 'AdoptCluster' ? readAdoption() : null,
      lock.purpose === 'RotateCertificateAuthority' ? readInTime(readTrustedGenerations()) : undefined,
      readInTime(readHaltedOperation(lock)),
    ]);
  return {
    lock,
    upgrade,
    regionChange,
    ...members,
    returnsTo: findSuspectedPatch(upgrade, members.reports, size, Date.now())?.from,
    ...alarms,
    adoption: adoption?.phase,
    trustedGenerations,
    ...operation,
  };
}

interface MemberFacts extends Pick<HaltFacts, 'reports' | 'silence' | 'mayServeUnseen'> {
  /** The desired capacity of the regions that answer. */
  readonly size: number;
}

/** A silent region does not delay the queries in the others. */
async function readMembers(execution: string): Promise<MemberFacts> {
  const regions = await readActiveRegions();
  const describeAll = (ids: readonly string[]) => Promise.all(ids.map((id) => describeInTime(id, execution)));
  const answers = await Promise.all(
    regions.map(async (region) => {
      const group = await unlessSilent(readGroup(region));
      if (group === null) return null;
      const [reports, lacksEc2] = await Promise.all([
        describeAll(stayingIds([group])),
        region !== regions[0] && isEc2Silent(region),
      ]);
      const agents = reports.map(({ description }) => description);
      return lacksEc2 && areAllSilent(agents) ? null : { group, reports };
    }),
  );
  const reports = answers.flatMap((inRegion) => inRegion?.reports ?? []);
  const silent = regions.filter((_, index) => answers[index] === null);
  const size = answers.reduce((sum, inRegion) => sum + (inRegion?.group.desiredCapacity ?? 0), 0);
  const homeNames = answers[0]?.reports.map(({ instanceId }) => instanceId) ?? [];
  const isUnseen = regions.length > 1 && (await mayServeUnseen(silent, reports, homeNames));
  const members = { reports, size, mayServeUnseen: isUnseen };
  if (silent.length === 0) return members;
  const leaving = await describeAll(listLeavingIds(answers.flatMap((inRegion) => inRegion?.group ?? [])));
  return {
    ...members,
    silence: await readSilence(silent, [...reports, ...leaving.filter(({ description }) => description !== null)]),
  };
}

async function isEc2Silent(region: string): Promise<boolean> {
  return (await unlessSilent(listClusterInstancesIn(region)).catch(fallBackTo([]))) === null;
}

/** Adds the regions that are silent now, because a failure often shows only a consequence, such as a lost heartbeat. */
export async function explainSilence(explanation: Explanation): Promise<Explanation> {
  const readCause = async (): Promise<string | undefined> => {
    if (explanation.error === 'InvalidInput' || (await readActiveRegions()).length < 2 || (await isNeverCreated()))
      return undefined;
    const [{ silence }, lock] = await Promise.all([readMembers('explanation'), readLock()]);
    return silence && addSilence(explanation.cause, silence, lock?.holder === undefined);
  };
  return { ...explanation, cause: (await readInTime(readCause(), adviseWithinMs)) ?? explanation.cause };
}

/** Returns undefined if the facts cannot be read. */
export function readWaysOut(lock: LockRecord, execution: string): Promise<readonly WayOut[] | undefined> {
  return readInTime(readHaltFacts(lock, execution).then(listWaysOut), adviseWithinMs);
}

async function describeInTime(instanceId: string, execution: string): Promise<MemberReport> {
  const [report] = (await readInTime(describeMembers([instanceId], execution), 2 * readWithinMs)) ?? [];
  return report ?? { instanceId, description: null, problem: 'its answer is late' };
}

async function readAlarms(): Promise<AlarmFacts> {
  const gate = (await readSettings())?.alarmGate;
  if (gate === undefined) return quietAlarms;
  const { firing, unknown } = await readAlarmStates(gate.alarms);
  return { firing, hasUnreadAlarms: unknown !== null };
}

interface PlanInput {
  readonly execution: string;
  readonly request: { readonly action: string };
}

/** Returns a planning task whose refusals name the other ways out, if an execution of its machine has halted. */
export function withWaysOut<Input extends PlanInput, Plan>(
  plan: (input: Input) => Promise<Plan>,
): (input: Input) => Promise<Plan> {
  return (input) =>
    plan(input).catch(async (error: unknown) => {
      if (!(error instanceof Fault)) throw error;
      const { execution, request } = input;
      const { lock, holderEnded } = (await readInTime(readLockFacts(execution))) ?? {};
      const ways = (lock && holderEnded && (await readWaysOut(lock, execution))) || [];
      const others = ways.filter((way) => way.input.action !== request.action);
      throw others.length === 0 ? error : new Fault(error.name, `${error.message}. ${formatWays(others)}`);
    });
}

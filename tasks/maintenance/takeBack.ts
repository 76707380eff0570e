/** Ends a Maintenance whose step was stopped. After an alarm or a crash, it first takes its patch back, once. */

import type { Stop } from '#model/record/maintenanceRecord.ts';
import { describePause } from '#model/record/pause.ts';
import type { LockRecord, UpgradeRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import { toFinding, type Wording } from '#model/reports/findings.ts';
import { ownProgram, toRun, type WayOut } from '#model/reports/wayOut.ts';
import { readGroups } from '../aws/group.ts';
import { readItem } from '../aws/record.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { readPauses } from '../cluster/readPauses.ts';
import { isTakeBack } from '../executions/decide/executionNames.ts';
import { readHaltFacts } from '../halts/haltFacts.ts';
import { parentField } from '../input/machineInput.ts';
import { listWaysOfUpgrade } from '../upgrade/decide/waysOfUpgrade.ts';
import { describeStop, listHarmfulPatchStops } from './decide/stops.ts';
import type { MaintenanceTasks } from './tasks.ts';

type Choice = MaintenanceTasks['chooseMaintenance'];

const seeWayBack = toRun('see how to roll back the patch', ownProgram, 'status');

/**
 * Returns the step that takes the patch back. The stop is recorded already, and the window's end does not apply.
 * @throws Fault `MaintenanceStopped` if there is no such step, or after it
 */
export async function takeBackOrStop(
  { execution, run, tried }: Choice['input'],
  stop: Stop,
): Promise<Choice['output']> {
  const lock = await readItem('lock');
  function stopWith(outcome?: Wording): Fault {
    const findings = [describeStop(stop), ...(outcome ? [toFinding(outcome)] : [])];
    // The maintenance resumes last.
    const ways = findings.toReversed().flatMap((finding) => finding.ways ?? []);
    return new Fault('MaintenanceStopped', findings.map(({ text }) => text).join('. '), { ways });
  }
  if (tried.includes('takeBack')) throw stopWith(describeResult(await readItem('upgrade')));
  const isHalted = lock?.purpose === 'RollingUpgrade' && tried.at(-1) === 'patch';
  if (!isHalted && stop.returnsTo === undefined) throw stopWith();
  if (isHalted && listHarmfulPatchStops(lock).length === 0)
    throw stopWith({ text: 'The upgrade keeps the lock', ways: [seeWayBack] });
  const input: WayOut['input'] = isHalted ? await chooseWayOutOfHalt(lock, execution) : { to: stop.returnsTo };
  const [pause] = run.scheduled ? await readPauses(stayingIds(await readGroups())) : [];
  if (pause !== undefined)
    throw stopWith({ text: `The patch was not rolled back: ${describePause(pause)}`, ways: [seeWayBack] });
  return {
    step: 'takeBack',
    input: { ...input, [parentField]: execution },
    tried: [...tried, 'takeBack'],
    report: { pending: [], steps: [`roll back the patch, because ${stop.what}`], waitsFor: [] },
  };
}

async function chooseWayOutOfHalt(lock: LockRecord, execution: string): Promise<WayOut['input']> {
  // There is only one attempt, so it is also made while the quorum seems lost. The rollback checks that itself.
  const way = listWaysOfUpgrade(await readHaltFacts(lock, execution)).find(({ kind }) => kind === 'back');
  // If the only patched member was lost, a rollback still confirms that all members have the old release.
  return way?.input ?? { action: 'rollBack' };
}

/** Only a way back that has seen every member healthy finishes its hop. */
function describeResult(upgrade: UpgradeRecord | null): Wording {
  if (upgrade?.endedAt !== undefined && upgrade.current === undefined && isTakeBack(upgrade.execution))
    return `Maintenance has rolled back the patch: every member runs etcd ${upgrade.to}`;
  return {
    text: 'Maintenance has failed to roll back the patch. The newest execution of RollingUpgrade has the cause',
    ways: [seeWayBack],
  };
}

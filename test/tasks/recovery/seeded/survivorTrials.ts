/** Each recovery has every write that some source holds, or it stops and names the loss. */
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import timers from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { expect, jest, test } from '@jest/globals';
import { decodeParts, parsePartKey } from '#model/formats/archive.ts';
import { changesData, isOfClients } from '#storage/wal/entries.ts';
import { healthKeys } from '../../../../agent/clients/etcd/etcdClient.ts';
import { resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { replace } from '../../../fakes/builtins.ts';
import { fakeOnly } from '../../../fakes/time.ts';
import { type Random, seeded } from '../../../simulation/machinery/random.ts';
import { clearRecord, instance, ms, one, record, two } from '../../localCluster.ts';
import { offerRelease, put, remove, useLocalArchive } from '../localArchive.ts';
import { backupDamages, type Damage, partDamages } from './damage.ts';
import { listBackups, listParts } from './expected.ts';
import { type KeptMember, playWithSurvivors, type SurvivorHistory } from './survivorHistory.ts';
import { conditions, type Recovered, recoverBeside, type Survivor } from './survivorRecovery.ts';

export interface SurvivorRun {
  readonly seed: number;
  readonly version: string;
  /** How many random recoveries follow the fixed ones. */
  readonly recoveries: number;
}

// A doubtful backup is refused, which trials.ts judges.
const { 'wrong values, and a mark of doubt': _, ...ofBackups } = backupDamages;
type Kind = keyof typeof ofBackups | keyof typeof partDamages;
const damages: Record<Kind, Damage> = { ...ofBackups, ...partDamages };

interface Trial {
  readonly survivors: readonly Survivor[];
  readonly damage: { readonly kind: Kind; readonly keys: readonly string[] } | null;
}

function planTrials(history: SurvivorHistory, count: number, random: Random): readonly Trial[] {
  const { kept } = history;
  const backups = listBackups(history).map(({ key }) => key);
  const parts = listParts(history).map(({ key }) => key);
  const describe = (position: number, condition: Survivor['condition'] = 'sound'): Survivor[] => [
    { ...(kept.at(position) as KeptMember), name: one, condition, isNoted: true },
  ];
  const pickSurvivor = (name: string): Survivor => ({
    ...random.pick(random.chance(0.4) ? kept.slice(-3) : kept),
    name,
    condition: random.chance(0.5) ? 'sound' : random.pick(Object.keys(conditions) as Survivor['condition'][]),
    isNoted: random.chance(0.75),
  });
  function pickDamage(): Trial['damage'] {
    if (random.chance(0.1)) return null;
    const kind = random.pick(Object.keys(damages) as Kind[]);
    if (kind in partDamages) return { kind, keys: [random.pick(parts.slice(random.pick([0, -3])))] };
    return { kind, keys: backups.slice(random.chance(0.7) ? 0 : -1) };
  }
  const withoutBackup = { kind: 'deleted data', keys: backups } as const;
  return [
    { survivors: describe(0), damage: withoutBackup },
    { survivors: describe(-3), damage: withoutBackup },
    { survivors: describe(-1, 'a wrong byte in its log'), damage: null },
    ...Array.from({ length: count }, () => ({
      survivors: [one, two].slice(0, random.pick([1, 1, 2])).map(pickSurvivor),
      damage: pickDamage(),
    })),
  ];
}

export async function storeObjects(objects: Iterable<readonly [string, Buffer | null | undefined]>): Promise<void> {
  for (const [key, content] of objects)
    if (content == null) remove(key);
    else await put(key, content);
}

async function runTrial(
  history: SurvivorHistory,
  { survivors, damage }: Trial,
  { version }: SurvivorRun,
  random: Random,
) {
  const changed =
    damage?.keys.flatMap((key) => Object.entries(damages[damage.kind](history.objects, key, random))) ?? [];
  await clearRecord();
  await record({ archive: history.record, backup: { last: history.lastBackup } });
  await storeObjects(changed);
  const outcome = await recoverBeside(survivors, version).catch((error: Error) => error);
  await storeObjects(changed.map(([key]) => [key, history.objects.get(key)]));
  for (const { name } of survivors) instance(name, 'terminated');
  return outcome;
}

/** Returns what is wrong with a recovery that has failed in spite of the confirmation, or null. */
function judgeFailure(history: SurvivorHistory, { survivors, damage }: Trial, { message }: Error): string | null {
  const hasMember = survivors.some(({ condition }) => condition === 'sound' || condition === 'found to differ');
  const hasBackup = listBackups(history).some(({ key }) => !damage?.keys.includes(key));
  return hasMember || hasBackup ? `some data can be restored, but: ${message}` : null;
}

/** Only the damaged part itself showed that these requests change no key. */
function countUnreadableCompactions({ objects }: SurvivorHistory, { damage }: Trial): number {
  const damaged = damage?.keys.flatMap((key) => (parsePartKey(key) && objects.get(key)) ?? []) ?? [];
  const entries = damaged.flatMap((content) => decodeParts(gunzipSync(content))).flatMap((part) => part.entries);
  return entries.filter((entry) => isOfClients(entry, healthKeys) && !changesData(entry, healthKeys)).length;
}

/** Returns what is wrong with a recovery, or null. */
function judgeRecovery(history: SurvivorHistory, trial: Trial, recovered: Recovered): string | null {
  const { stops, report, restored } = recovered;
  const state = history.seen.findLast(({ keys }) => isDeepStrictEqual(keys, restored.keys));
  if (state === undefined) return `no client has seen ${restored.keys}`;
  const differs = trial.survivors.some(
    ({ name, condition }) => name === report.source && condition === 'found to differ',
  );
  if (differs && !(recovered.isDoubtful && restored.warnings.join().includes('wrong values')))
    return `the data of ${report.source} differs, and is used silently`;
  if (recovered.isDoubtful && !differs)
    return `the operator had to accept doubtful data, but it is of ${report.source}`;
  const lost = Math.max(history.archivedRevision, ...trial.survivors.map(({ revision }) => revision)) - state.revision;
  const isUnknown = report.loss?.includes('unknown') === true;
  if (lost === 0) {
    // Only damage can leave it open whether the archive had more, or whether a member with an unknown log is needed.
    const isOpen = isUnknown || trial.survivors.some(({ name, isNoted }) => !isNoted && stops.join().includes(name));
    const hasUncountedEntries = trial.survivors.some(
      ({ name, condition }) => condition !== 'sound' && report.loss?.includes(name),
    );
    // The stop was for the data of the other member, which lacks writes. Its damage has shown only afterwards.
    const wasForOther = differs && trial.survivors.length > 1 && stops.join().includes(`${report.source} differs`);
    const isNeedless = stops.length > 0 && !wasForOther && !(isOpen && (trial.damage !== null || hasUncountedEntries));
    return isNeedless || report.laterWrites > 0 ? `nothing is lost, but: ${stops} ${report.loss}` : null;
  }
  if (stops.length === 0 || report.loss === undefined) return `${lost} writes are lost silently: ${report.loss}`;
  if (!restored.warnings.includes(report.loss)) return 'the status does not have the loss';
  const isLowerBound = isUnknown || report.loss.includes('at least');
  const counts = [lost, lost + countUnreadableCompactions(history, trial)];
  if (!counts.some((count) => (isLowerBound ? report.laterWrites <= count : report.laterWrites === count)))
    return `${lost} writes are lost, but: ${report.loss}`;
  return judgeMessages(trial, recovered);
}

function judgeMessages({ survivors, damage }: Trial, { stops, plan, report }: Recovered): string | null {
  // The plan cannot know what only a stopped member or a new one finds.
  const isForeseeable =
    survivors.every(({ condition, isNoted }) => condition === 'sound' && isNoted) &&
    !report.notLoaded?.length &&
    !/its log|ends early|etcd rejects/.test(damage?.kind ?? '');
  if (isForeseeable && (plan.laterWrites !== report.laterWrites || plan.loss === undefined))
    return `the plan has ${plan.loss}, and the result ${report.loss}`;
  const causes = [...(damage?.keys ?? []), ...survivors.map(({ name }) => name), 'lacks the entry', 'no backup'];
  const hasCause = causes.some((cause) => stops.join().includes(cause)) || damage?.kind === 'a deleted description';
  return hasCause ? null : `the stop lacks its cause: ${stops}`;
}

/** @param temporary the folder of the tasks */
export async function installRelease(temporary: string, version: string): Promise<void> {
  const folder = join(temporary, 'etcd-releases', version);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  symlinkSync(await resolveEtcd(version), join(folder, 'etcd'));
  offerRelease('3.5.36', version);
}

/** Registers a test for each run. `TRIAL=7` repeats only one recovery of it. */
export function testSeededSurvivors(runs: readonly SurvivorRun[]): void {
  const temporary = useLocalArchive();

  test.each([...runs])('seed $seed with etcd $version: no recovery beside survivors loses silently', async (run) => {
    jest.spyOn(console, 'warn').mockImplementation(() => {});
    await installRelease(temporary, run.version);
    jest.useRealTimers();
    const history = await playWithSurvivors(seeded(run.seed), run.version, ms(0));
    fakeOnly(['Date'], history.endMs + 60_000);
    // No agent records the end of its log while the plan waits for that.
    const { setTimeout: sleep } = timers;
    replace(timers, 'setTimeout', (delayMs: number, ...rest: []) => sleep(delayMs === 2_000 ? 1 : delayMs, ...rest));
    await storeObjects(history.objects);

    const faults: string[] = [];
    const counts = { whole: 0, confirmed: 0, impossible: 0 };
    for (const [number, trial] of planTrials(history, run.recoveries, seeded(run.seed)).entries()) {
      if (number !== Number(process.env.TRIAL ?? number)) continue;
      const outcome = await runTrial(history, trial, run, seeded(run.seed + number));
      const isFailure = outcome instanceof Error;
      counts[isFailure ? 'impossible' : outcome.stops.length > 0 ? 'confirmed' : 'whole']++;
      const fault = isFailure ? judgeFailure(history, trial, outcome) : judgeRecovery(history, trial, outcome);
      if (fault !== null) faults.push(`trial ${number}, ${JSON.stringify(trial)}: ${fault}`);
    }
    process.stderr.write(`seed ${run.seed}: ${JSON.stringify(counts)}\n`);
    expect(faults).toEqual([]);
  });
}

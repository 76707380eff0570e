/** Restores states of a seeded history, with and without damage, and compares them with what the clients have seen. */
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { expect, jest, test } from '@jest/globals';
import type { RestorePoint } from '#model/record/recoveryRecord.ts';
import { resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { stubVariable } from '../../../environment.ts';
import { fakeOnly } from '../../../fakes/time.ts';
import { type Random, seeded } from '../../../simulation/machinery/random.ts';
import { clearRecord, ms, record } from '../../localCluster.ts';
import { offerRelease, put, remove, useLocalArchive } from '../localArchive.ts';
import type { SeenState } from './clients.ts';
import { backupDamages, type Damage, parseDescription, partDamages } from './damage.ts';
import { isAheadOfRecord, isInArchive, listBackups, listEdges, listParts, listRightStates } from './expected.ts';
import { type History, type HistoryOptions, playHistory, shuffle } from './history.ts';
import { type Restored, ways } from './ways.ts';

export interface Run extends HistoryOptions {
  readonly seed: number;
  /** How many random restores it makes with the intact archive, and again with a damaged one. */
  readonly restores: number;
}

const damages = { ...backupDamages, ...partDamages };

interface Trial {
  readonly way: keyof typeof ways;
  readonly to: RestorePoint | null;
  readonly damage?: { readonly key: string; readonly kind: keyof typeof damages };
  /** The function cannot test the data, so that only the new member finds the damage. */
  readonly isFunctionSmall?: boolean;
}

function planTrials(history: History, restores: number, random: Random): readonly Trial[] {
  const [backups, parts] = [listBackups(history), listParts(history)];
  const pickWay = (to: RestorePoint | null) =>
    random.pick<Trial['way']>([
      'keys',
      'snapshot',
      'recovery',
      to !== null && typeof to === 'object' ? 'keys' : 'clone',
    ]);
  const kinds = shuffle(Object.keys(damages) as (keyof typeof damages)[], random);
  const intact = Array.from({ length: restores }, (_, number) => {
    const edges = listEdges(history, random.chance(0.5) ? random.pick(backups) : random.pick(parts));
    const to = number === 0 ? null : random.pick(edges);
    return { way: pickWay(to), to };
  });
  const damaged = Array.from({ length: restores }, (_, number) => {
    const kind = kinds[number % kinds.length] as keyof typeof damages;
    const isNewest = random.chance(0.3);
    const object =
      kind in backupDamages
        ? random.pick(backups.slice(isNewest ? -1 : 0))
        : random.pick(parts.slice(isNewest ? -3 : 0));
    const laterParts = parts.filter(({ atMs }) => atMs > object.atMs).slice(0, 2);
    const to = isNewest ? null : random.pick(listEdges(history, random.pick([object, ...laterParts])));
    return { way: pickWay(to), to, damage: { key: object.key, kind }, isFunctionSmall: random.chance(0.5) };
  });
  const ofEachBackup = backups.map(({ key }) => ({
    way: 'keys' as const,
    to: { revision: parseDescription(history.objects, key).lastRevision },
  }));
  const damage = { key: backups.at(-1)?.key as string, kind: 'a wrong byte in its log' } as const;
  return [{ way: 'recovery', to: null, damage }, ...ofEachBackup, ...intact, ...damaged];
}

async function storeObjects(objects: Iterable<readonly [string, Buffer | null | undefined]>): Promise<void> {
  for (const [key, content] of objects)
    if (content == null) remove(key);
    else await put(key, content);
}

async function runTrial(history: History, trial: Trial, random: Random): Promise<Restored | Error> {
  const { way, to, damage, isFunctionSmall } = trial;
  const changed = damage === undefined ? {} : (damages[damage.kind] as Damage)(history.objects, damage.key, random);
  await clearRecord();
  await record({ archive: history.record });
  stubVariable('AWS_LAMBDA_FUNCTION_MEMORY_SIZE', isFunctionSmall && (to === null || way === 'clone') ? '128' : '3008');
  await storeObjects(Object.entries(changed));
  const outcome = await ways[way](to).catch((error: Error) => error);
  await storeObjects(Object.keys(changed).map((key) => [key, history.objects.get(key)]));
  return outcome;
}

/** Returns what is wrong with a refusal, or null. */
function judgeRefusal(history: History, { to, damage }: Trial, { name, message }: Error): string | null {
  if (name !== 'PreflightFailed') return `it failed with ${name}: ${message}`;
  // Nothing that can be read then proves the newest state complete, so the operator has to decide.
  const isUnproven =
    to === null && damage?.kind === 'a description that is cut short' && isAheadOfRecord(history, damage.key);
  if (!isUnproven && isInArchive(history, to, damage?.key)) return `the archive has the state, but: ${message}`;
  if (damage === undefined || !isInArchive(history, to)) return null;
  // Nothing shows that a deleted description has existed.
  const hasCause =
    damage.kind === 'a deleted description' || message.includes(damage.key) || /lacks the entry/.test(message);
  return hasCause ? null : `the refusal lacks its cause: ${message}`;
}

/** Returns what is wrong with restored data, or null. */
function judgeRestored(history: History, trial: Trial, { warnings: all, ...contents }: Restored): string | null {
  const { to, damage, isFunctionSmall } = trial;
  const warnings = all.filter((warning) => !(isFunctionSmall && /unknown whether.*recoveryMemoryMiB/.test(warning)));
  const isNamed = damage !== undefined && warnings.some((warning) => warning.includes(damage.key));
  const rightStates = listRightStates(history, to);
  const isSame = (state: SeenState) => isDeepStrictEqual({ ...state, ...contents }, state);
  if (!rightStates.some(isSame))
    return `it gave ${JSON.stringify(contents)}, and clients saw ${JSON.stringify(rightStates)}`;
  if (warnings.length > Number(isNamed)) return `it warns without a reason: ${warnings.join('; ')}`;
  const mustName = to === null && damage?.key.startsWith('base/') && damage.kind !== 'a deleted description';
  return mustName && !isNamed ? 'no warning names the skipped backup' : null;
}

/** Registers a test for each run. `TRIAL=7` repeats only one restore of it. */
export function testSeededRestores(runs: readonly Run[]): void {
  const temporary = useLocalArchive();

  async function installRelease(version: string): Promise<void> {
    const folder = join(temporary, 'etcd-releases', version);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder);
    symlinkSync(await resolveEtcd(version), join(folder, 'etcd'));
  }

  test.each([...runs])('seed $seed with etcd $versions: each restore gives what the clients saw', async (run) => {
    jest.spyOn(console, 'warn').mockImplementation(() => {});
    for (const version of run.versions) await installRelease(version);
    offerRelease('3.5.36', ...run.versions);
    jest.useRealTimers();
    const history = await playHistory(seeded(run.seed), run, ms(0));
    fakeOnly(['Date'], history.endMs + 60_000);
    await storeObjects(history.objects);

    const faults: string[] = [];
    const counts = { restored: 0, refused: 0 };
    for (const [number, trial] of planTrials(history, run.restores, seeded(run.seed)).entries()) {
      if (number !== Number(process.env.TRIAL ?? number)) continue;
      const outcome = await runTrial(history, trial, seeded(run.seed + number));
      counts[outcome instanceof Error ? 'refused' : 'restored']++;
      const fault =
        outcome instanceof Error ? judgeRefusal(history, trial, outcome) : judgeRestored(history, trial, outcome);
      if (fault !== null) faults.push(`trial ${number}, ${JSON.stringify(trial)}: ${fault}`);
    }
    process.stderr.write(`seed ${run.seed}: ${counts.restored} restored, ${counts.refused} refused\n`);
    expect(faults).toEqual([]);
  });
}

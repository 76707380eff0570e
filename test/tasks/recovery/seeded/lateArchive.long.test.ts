/**
 * Recoveries and undos after failed uploads and restarts of the agents, judged by what the clients saw. Each seed has 20
 * recoveries and 20 undos.
 */
import { isDeepStrictEqual } from 'node:util';
import { expect, jest, test } from '@jest/globals';
import { getWays } from '#model/reports/faults.ts';
import { getObject } from '../../../../tasks/aws/objects.ts';
import { readKeys } from '../../../../tasks/recovery/keys/keys.ts';
import { currentReleases } from '../../../etcdVersions.ts';
import { fakeOnly } from '../../../fakes/time.ts';
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { type Random, seeded } from '../../../simulation/machinery/random.ts';
import { clearRecord, execution, instance, ms, one, record } from '../../localCluster.ts';
import { useLocalArchive } from '../localArchive.ts';
import { type Moment, playLateHistory } from './lateHistory.ts';
import { type Recovered, recoverBeside } from './survivorRecovery.ts';
import { installRelease, storeObjects } from './survivorTrials.ts';

const temporary = useLocalArchive();
const guaranteeMs = 5_000;
/** The guarantee, and the time until the next note. */
const notedWithinMs = 9_000;
/** The ends of a period are exact within a second. */
const exactMs = 1_000;
const formatTime = (atMs: number) => new Date(atMs).toISOString();

/** Returns the kind of the outcome, or a fault that begins with `wrong`. */
function judgeRecovery(moment: Moment, { stops, plan, report, restored }: Recovered): string {
  const position = moment.seen.findLastIndex(({ keys }) => isDeepStrictEqual(keys, restored.keys));
  if (position < 0) return `wrong: no client has seen ${restored.keys}`;
  const lostMs = moment.seen.slice(position + 1).map(({ atMs }) => atMs);
  const [oldestMs = Infinity] = lostMs;
  if (stops.length > 0) {
    // A late archive is evidence enough, also if its entries turn out to be no writes.
    const isFalseClaim = lostMs.length === 0 && !report.loss?.includes('may be lost');
    if (isFalseClaim || moment.atMs - moment.healthySinceMs > notedWithinMs) return `wrong: needless ${stops}`;
    const [since = ''] = /\d{4}-\S+Z/.exec(report.loss ?? '') ?? [];
    const isNamed =
      Date.parse(since) <= oldestMs && plan.loss?.includes(since) && restored.warnings.join().includes(since);
    return isNamed ? 'confirmed' : `wrong: the loss begins at ${formatTime(oldestMs)}, but: ${report.loss}`;
  }
  if (moment.atMs - oldestMs <= guaranteeMs) return 'whole';
  // An agent that starts later finds only the first write that the archive lacks, and a survivor can have that one.
  const wasWatched = moment.watched.some(({ fromMs, toMs }) =>
    lostMs.some(
      (atMs) => (moment.survivor === null || atMs >= fromMs) && toMs - Math.max(atMs, fromMs) >= notedWithinMs,
    ),
  );
  if (wasWatched) return `wrong: ${lostMs.length} writes that the agents saw waiting are lost without a confirmation`;
  const isCalledUnknown = [plan, report].every(
    ({ loss, unknownSince }) => loss || Date.parse(unknownSince ?? '') <= oldestMs,
  );
  return isCalledUnknown ? 'unknown' : `wrong: the writes since ${formatTime(oldestMs)} are lost silently`;
}

type UndoPeriod = Readonly<Record<'deletedSince' | 'deletedUntil', string>>;

/** As `judgeRecovery`. After a refusal, it tries one of the times that are named for each end. */
async function judgeUndo(moment: Moment, period: UndoPeriod, random: Random, mayRefuse = true): Promise<string> {
  const result = await readKeys({ execution, request: { prefix: '/app/', to: null, put: true, ...period } }).catch(
    (error: Error) => error,
  );
  const [fromMs, toMs] = [Date.parse(period.deletedSince), Date.parse(period.deletedUntil)];
  const isHealthy = fromMs > moment.healthySinceMs && toMs < moment.atMs - 3 * guaranteeMs;
  if (result instanceof Error) {
    const named = getWays(result)
      .flatMap(({ input }) => Object.entries(input))
      .filter(([field]) => field in period);
    if (!mayRefuse || isHealthy || named.length === 0) return `wrong: ${result.message}`;
    const next = { ...period, ...Object.fromEntries(random.chance(0.5) ? named : named.toReversed()) };
    return `${await judgeUndo(moment, next, random, false)} after a refusal`;
  }
  const { kvs } = JSON.parse(String(await getObject(result.object))) as { kvs: { key: string; value: string }[] };
  const listDeleted = (marginMs: number) =>
    moment.deletions
      .filter(({ atMs }) => atMs >= fromMs - marginMs && atMs < toMs + marginMs)
      .map(({ key }) => btoa(key));
  const outside = kvs.filter(({ key, value }) => key !== value || !listDeleted(exactMs).includes(key));
  if (outside.length > 0) return `wrong: ${outside.length} keys were deleted outside ${JSON.stringify(period)}`;
  if (result.incomplete !== undefined) return isHealthy ? `wrong: ${result.incomplete}` : 'incomplete';
  const missing = listDeleted(-exactMs).filter((key) => !kvs.some((found) => found.key === key));
  return missing.length === 0 ? 'exact' : `wrong: ${missing.length} keys of ${JSON.stringify(period)} are missing`;
}

function pickPeriod({ deletions, atMs }: Moment, random: Random): UndoPeriod {
  const firstMs = Math.max(deletions[0]?.atMs ?? atMs, atMs - 120_000);
  const fromMs = firstMs + random.below(atMs - firstMs + 1);
  return { deletedSince: formatTime(fromMs), deletedUntil: formatTime(fromMs + 1 + random.below(40_000)) };
}

test.each(chooseSeeds(listSeeds(1, 3), 2))('seed %i: no recovery and no undo hides a doubt', async (seed) => {
  const version = currentReleases[seed % currentReleases.length] ?? '';
  const random = seeded(seed);
  await installRelease(temporary, version);
  jest.useRealTimers();
  const moments = await playLateHistory(random, version, ms(0));
  const outcomes: string[] = [];
  for (const moment of moments) {
    fakeOnly(['Date'], moment.atMs + 120_000);
    await clearRecord();
    await record(moment.items);
    await storeObjects(moment.objects);
    outcomes.push(`undo ${await judgeUndo(moment, pickPeriod(moment, random), random)}`);
    const survivor = moment.survivor && ({ ...moment.survivor, name: one, condition: 'sound', isNoted: true } as const);
    outcomes.push(`recovery ${judgeRecovery(moment, await recoverBeside(survivor ? [survivor] : [], version))}`);
    instance(one, 'terminated');
  }
  const counts = [...Map.groupBy(outcomes, String)].map(([outcome, { length }]) => `${length} ${outcome}`);
  process.stderr.write(`seed ${seed}: ${counts.join(', ')}\n`);
  expect(outcomes.filter((outcome) => outcome.includes('wrong'))).toEqual([]);
});

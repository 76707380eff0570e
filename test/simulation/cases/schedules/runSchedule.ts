/** Runs schedules in this thread, one at a time, each on a new simulated machine. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { usualPropagationMs } from '#model/dns/propagation.ts';
import { releaseArchive } from '../../../../infra/local/etcd/archive.ts';
import { obtainableVersions } from '../../../../infra/local/etcd/obtainable.ts';
import { prepareTestCluster } from '../../../cluster/support/cluster.ts';
import { takeViolations } from '../../../strictAws.ts';
import { bundled } from '../../machinery/node/bundle.ts';
import { createSimulation, simulatedReleases } from '../../machinery/simulatedMachine.ts';
import type { Outcome } from '../../machinery/watch.ts';
import { tryWays } from '../../machinery/waysOut.ts';
import type { play } from './play.ts';
import { scenarios } from './scenarios.ts';
import { fitToSchedule, type Schedule } from './schedule.ts';

let bundle: Promise<string> | undefined;

interface RunOptions {
  readonly keepTrace?: boolean;
  readonly signal?: AbortSignal;
  /** In virtual time. */
  readonly untilMs?: number;
}

/** Runs a schedule until its end, its first violation, the signal or the given time. */
export async function runSchedule(schedule: Schedule, options: RunOptions): Promise<Outcome> {
  const { keepTrace = false, signal, untilMs = Number.POSITIVE_INFINITY } = options;
  bundle ??= prepare();
  const file = await bundle;
  // Work that only the first run does would change its timing.
  const { cluster, redeployed, deployedLater, hasInstantDns } = scenarios[schedule.scenario];
  for (const one of [cluster, redeployed, deployedLater])
    if (one) await prepareTestCluster(fitToSchedule(schedule, one));

  const simulation = createSimulation({ seed: schedule.seed, keepTrace, packages: {} });
  const { watch, checks, machine, ways } = simulation;
  const violated = new Promise<void>((resolve) =>
    checks.add(() => (watch.violations.length > 0 || signal?.aborted || machine.timeline.nowMs > untilMs) && resolve()),
  );
  const unhandled = (error: Error) => watch.violated(`a program did not handle ${error.stack}`);
  const folder = mkdtempSync(join(tmpdir(), 'schedule-'));
  const ofAws = join(folder, 'violations');
  process.on('uncaughtException', unhandled).on('unhandledRejection', unhandled);
  try {
    const env = {
      TMPDIR: folder,
      LOCAL_AWS_VIOLATIONS: ofAws,
      LOCAL_AWS_SMALL_PAGES: '',
      ...(hasInstantDns && { LOCAL_AWS_DNS_DELAY_MS: '0' }),
      ...(schedule.isSlow && { LOCAL_AWS_SLOW: 'yes', LOCAL_AWS_DNS_DELAY_MS: String(usualPropagationMs) }),
    };
    const played = (simulation.load(file, env).play as typeof play)(simulation, schedule);
    await simulation.passTime(Promise.race([played, violated]));
  } catch (error) {
    watch.violated((error as Error).message);
  } finally {
    process.off('uncaughtException', unhandled).off('unhandledRejection', unhandled);
    for (const violation of takeViolations(ofAws)) watch.violated(`AWS would not accept this: ${violation}`);
    rmSync(folder, { recursive: true, force: true });
  }
  for (const flaw of await tryWays(ways)) watch.violated(flaw);
  const { violations, trace, counts } = watch;
  return { violations, trace, counts, ways: [...ways.keys()], ranMs: machine.timeline.nowMs };
}

async function prepare(): Promise<string> {
  simulatedReleases();
  for (const version of obtainableVersions()) await releaseArchive(version);
  return bundled(join(import.meta.dirname, 'play.ts'));
}

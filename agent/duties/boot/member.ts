/**
 * Keeps the member of this instance running. If its data is lost, the instance sets it aside and joins again.
 *
 * | name of the folder ends with | the data is set aside because | decided by |
 * | --- | --- | --- |
 * | `copied` | it belongs to another instance | model/rules/bootstrap.ts |
 * | `wiped` | etcd has run, and its log is gone | model/rules/bootstrap.ts, startGuard.ts |
 * | `removed` | the cluster no longer lists the member, also after replaceOwn.ts has removed it | startGuard.ts |
 * | `forgotten` | the log lacks entries that the member had committed | startGuard.ts |
 * | `anotherCluster` | it would form another cluster beside the one that serves | anotherCluster.ts |
 * | `corrupt` | etcd reports that it is damaged | startGuard.ts, failingData.ts |
 * | `failing` | etcd fails at each start for another reason | startGuard.ts, failingData.ts |
 */
import type { Clock } from '../../host/clock.ts';
import { describeError } from '../../host/errors.ts';
import type { Log } from '../../host/log.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { Disk } from '../runtime/disk.ts';
import { boot } from './boot.ts';

const firstRunMs = 50;
const noteAgainMs = 1_000;
const tryAgainMs = 2_000;

/** Never returns, also after an error: without this loop, etcd would not start again. */
export async function keepMember(context: AgentContext): Promise<never> {
  const { log, clock } = context;
  for (;;)
    try {
      await keepUntilGivenUp(context);
    } catch (error) {
      log('member not kept running', { error: describeError(error) }, 'error');
      await clock.sleep(tryAgainMs);
    }
}

async function keepUntilGivenUp(context: AgentContext): Promise<void> {
  const { disk, log, enter, tuning, supervisor, clock } = context;
  const command = await boot(context);
  // Read before the first start, so that no restart for settings is needed.
  await tuning.refresh();
  const { givenUp } = await supervisor.keepRunning(command);
  // Without the release, which an upgrade changes.
  enter('running', 'etcd is kept running');
  const stopNoting = noteFirstRun(disk, clock, log);
  const why = await givenUp;
  stopNoting();
  if (why === 'notJoined') {
    // It wrote nothing, so it has not voted: the registration can be reused with a new member list.
    const registration = disk.registration();
    return disk.register(registration === null ? null : { ...registration, started: false });
  }
  const kept = disk.setAside(why);
  log('data set aside', { why, kept }, 'error');
}

/** Records that etcd has written to this disk. Returns a function that stops watching. */
function noteFirstRun(disk: Disk, clock: Clock, log: Log): () => void {
  let watching = true;
  let failed: string | null = null;
  /** @returns whether the watch can end */
  const tryToNote = () => {
    try {
      if (!disk.hasMember()) return false;
      disk.noteRun();
      return true;
    } catch (error) {
      // The disk may be full: retry.
      if (failed !== (error as Error).message)
        log('first start not recorded', { error: describeError(error) }, 'error');
      failed = describeError(error);
      return false;
    }
  };
  void (async () => {
    while (watching && !tryToNote()) await clock.sleep(failed === null ? firstRunMs : noteAgainMs);
  })();
  return () => {
    watching = false;
  };
}

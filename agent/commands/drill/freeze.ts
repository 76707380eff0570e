/** The agent's side of a freeze: it starts the process that stops it, and continues etcd whatever happens to that. */
import { presentedToEtcd } from '../../clients/etcd/etcdHttp.ts';
import { runChild } from '../../host/childProcess.ts';
import { describeError } from '../../host/errors.ts';
import { signalEtcd } from '../../host/etcdSignals.ts';
import { type AgentEnvironment, layoutBelow } from '../../host/layout.ts';
import type { Log } from '../../host/log.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { Commands, FreezeState } from '../../protocol.ts';
import type { FreezeTask } from './freezeProcess.ts';
import type { OtherMember } from './lastCheck.ts';

/** Freezes this agent and its etcd, and resolves after the thaw. Never throws. */
export async function runFreeze(
  input: Commands['freezeMember']['input'],
  others: readonly OtherMember[],
  environment: AgentEnvironment,
  log: Log,
): Promise<void> {
  const task: FreezeTask = { ...input, others, agentPid: process.pid, identity: presentedToEtcd() };
  const state = await runChild(['freeze'], JSON.stringify(task))
    .then((output): FreezeState => JSON.parse(output))
    .catch((error: Error) => ({ hasEnded: true, cutShort: `its process failed (${describeError(error)})` }));
  await endFreeze(state, environment, log);
}

/** Ends a freeze whose agent has died, since its timer may have been killed too. Never throws. */
export async function thawAfterCrash(environment: AgentEnvironment, log: Log): Promise<void> {
  await endFreeze({ hasEnded: true, cutShort: 'the agent has restarted' }, environment, log);
}

async function endFreeze(freeze: FreezeState, environment: AgentEnvironment, log: Log): Promise<void> {
  const marker = markersOnRoot(layoutBelow(environment.root).state).drill;
  try {
    const note = marker.read();
    if (note?.freeze === undefined || note.freeze.hasEnded) return;
    // After a reboot, no etcd runs yet.
    await signalEtcd(environment, 'SIGCONT').catch((error: Error) =>
      log('etcd not continued after a freeze', { error: describeError(error) }, 'warn'),
    );
    log('freeze ended', { cutShort: freeze.cutShort ?? null });
    marker.write({ ...note, freeze });
  } catch (error) {
    log('end of a freeze not noted', { error: describeError(error) }, 'error');
  }
}

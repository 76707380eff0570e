/**
 * The child process that stops its agent and etcd for a drill, and watches the other members meanwhile. The thaw does
 * not depend on it (host/thawTimer.ts): if it or its agent dies, the freeze ends at once.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { connectToRunningEtcd } from '../../clients/etcd/currentClient.ts';
import { presentToEtcd } from '../../clients/etcd/etcdHttp.ts';
import type { TlsIdentity } from '../../clients/http.ts';
import { inputOfChild } from '../../host/childProcess.ts';
import { signalCommand, signalEtcd } from '../../host/etcdSignals.ts';
import type { AgentEnvironment } from '../../host/layout.ts';
import { startThawTimer } from '../../host/thawTimer.ts';
import type { Commands, FreezeState } from '../../protocol.ts';
import type { OtherMember } from './lastCheck.ts';

/** The line that the agent sends to this process. */
export type FreezeTask = Commands['freezeMember']['input'] & {
  readonly agentPid: number;
  readonly others: readonly OtherMember[];
  /** null: plain HTTP. */
  readonly identity: TlsIdentity | null;
};

const callTimeoutMs = 1_500;
const checkEveryMs = 250;
/** Longer than one call, so that one late answer ends no freeze. */
const silentAllowedMs = 2_000;

/** Runs the freeze that the agent requests on the standard input, and returns after its end. */
export async function freezeForAgent(environment: AgentEnvironment): Promise<FreezeState> {
  const { seconds, writeGapMs, agentPid, others, identity } = JSON.parse(await inputOfChild()) as FreezeTask;
  presentToEtcd(identity, true);
  // This process has taken a moment to start.
  const answers = await Promise.all(others.map(answerOf));
  const weak = others.find((_, at) => answers[at] !== 'serves');
  if (weak !== undefined) return { hasEnded: true, cutShort: `${weak.name} did not serve just before it` };

  const timer = await startThawTimer(seconds, agentPid, signalCommand(environment, 'SIGCONT'));
  try {
    process.kill(agentPid, 'SIGSTOP');
    await signalEtcd(environment, 'SIGSTOP');
    const cutShort = await Promise.race([
      timer.ended.then((hasThawed) => (hasThawed ? null : 'its timer failed')),
      ...others.map((other) => awaitFailure(other, writeGapMs)),
    ]);
    return { hasEnded: true, ...(cutShort !== null && { cutShort }) };
  } finally {
    timer.expire();
    // The timer may be gone. The agent then continues etcd.
    process.kill(agentPid, 'SIGCONT');
  }
}

/** Resolves once another member has failed, with a clause. It cannot serve during the election, but it answers. */
async function awaitFailure(other: OtherMember, writeGapMs: number): Promise<string> {
  let answeredAtMs = performance.now();
  let servedAtMs = answeredAtMs;
  for (; ; await sleep(checkEveryMs)) {
    const answer = await answerOf(other);
    const nowMs = performance.now();
    if (answer !== 'silent') answeredAtMs = nowMs;
    if (answer === 'serves') servedAtMs = nowMs;
    if (nowMs - answeredAtMs > silentAllowedMs) return `${other.name} did not answer`;
    if (nowMs - servedAtMs > writeGapMs) return `${other.name} had no quorum`;
  }
}

async function answerOf({ address }: OtherMember): Promise<'serves' | 'answers' | 'silent'> {
  return connectToRunningEtcd(address, callTimeoutMs).then(
    ({ client }) =>
      client.linearizableRead().then(
        () => 'serves',
        () => 'answers',
      ),
    () => 'silent',
  );
}

/** Examines an etcd that fails its health checks. A member that serves is never examined, and pays nothing for it. */
import { addThreadSample, noThreads } from '#model/process/threads.ts';
import { isTimeout } from '#model/reports/latency.ts';
import { type Findings, hungAfterMs } from '#model/rules/diagnosis.ts';
import { createEtcdClient, type EtcdClientOptions } from '../../clients/etcd/etcdClient.ts';
import { lacksDescriptors, readRewrittenFiles, readThreads } from '../../host/vitalSigns.ts';
import type { AgentContext } from '../ground/context.ts';

type Release = Pick<EtcdClientOptions, 'version' | 'clusterVersion'>;

export interface Examination {
  /**
   * Takes one sample, without waiting for etcd or its volume. Must be called every second.
   * @param release null: no request is sent
   */
  sample(release: Release | null): void;
  /** Returns null for another process, and after a pause of the agent, in which etcd may have worked. */
  findings(currentPid: number | null): Findings | null;
}

/** The default of etcdctl's `--command-timeout`. */
const clientTimeoutMs = 5_000;
const longestGapMs = 5_000;
/** A sender that is throttled can pause for seconds. */
const rewritePauseMs = 15_000;
const never = Number.NEGATIVE_INFINITY;

export function startExamination({ identity, layout, clock }: AgentContext, pid: number): Examination {
  const nowMs = clock.monotonicMs;
  const beganAtMs = nowMs();
  let sampledAtMs = beganAtMs;
  let threads = noThreads;
  let isOutOfDescriptors = false;
  let answeredAtMs = never;
  let applied: { readonly index: number; readonly risenAtMs: number } | null = null;
  let stuckSinceMs: number | null = null;
  let files: string | null = null;
  let rewroteAtMs = never;
  const running = new Set<string>();

  /** New connections, since the agent's kept one may be what hangs. */
  const connect = (release: Release) =>
    createEtcdClient({ ...release, address: identity.address, timeoutMs: clientTimeoutMs, newConnection: true });

  async function probe(release: Release): Promise<void> {
    await connect(release).probe(identity.instanceId);
    answeredAtMs = nowMs();
  }

  async function readIndexes(release: Release): Promise<void> {
    const askedAtMs = nowMs();
    const client = connect(release);
    let isStuck: boolean;
    try {
      const [committed, index] = await Promise.all([client.raftIndex(), client.appliedIndex()]);
      const hasRisen = applied !== null && index > applied.index;
      applied = { index, risenAtMs: hasRisen ? nowMs() : (applied?.risenAtMs ?? never) };
      isStuck = !hasRisen && committed > index;
    } catch (error) {
      isStuck = isTimeout((error as Error).message);
    }
    stuckSinceMs = isStuck ? (stuckSinceMs ?? askedAtMs) : null;
  }

  async function watchFiles(): Promise<void> {
    const before = files;
    files = await readRewrittenFiles(layout.dataDir);
    if (before !== null && files !== before) rewroteAtMs = nowMs();
  }

  /** Starts a check unless it still runs. One that fails has found nothing. */
  function begin(name: string, check: () => Promise<void>): void {
    if (running.has(name)) return;
    running.add(name);
    const end = () => running.delete(name);
    check().then(end, end);
  }

  const isRewriting = (): boolean => nowMs() - rewroteAtMs < rewritePauseMs;
  const applies = (): boolean => nowMs() - (applied?.risenAtMs ?? never) < hungAfterMs;

  return {
    sample(release) {
      threads = addThreadSample(threads, readThreads(pid), nowMs() - sampledAtMs);
      sampledAtMs = nowMs();
      isOutOfDescriptors = lacksDescriptors(pid);
      // A complete file is synced, and then loaded. The examination can also begin during that sync.
      const isFinishing = isRewriting() ? !applies() : Boolean(files) && threads.diskWaitMs > 0;
      if (threads.isBusy && isFinishing) rewroteAtMs = nowMs();
      begin('files', watchFiles);
      if (release === null) {
        stuckSinceMs = null;
        return;
      }
      begin('probe', () => probe(release));
      begin('indexes', () => readIndexes(release));
    },
    findings(currentPid) {
      if (currentPid !== pid || nowMs() - sampledAtMs > longestGapMs) return null;
      const { stoppedMs, diskWaitMs, isBusy } = threads;
      return {
        forMs: sampledAtMs - beganAtMs,
        stoppedMs,
        diskWaitMs,
        isBusy,
        isRewriting: isRewriting(),
        lacksDescriptors: isOutOfDescriptors,
        answersLate: nowMs() - answeredAtMs < hungAfterMs,
        applies: applies(),
        stuckMs: Math.max(0, sampledAtMs - (stuckSinceMs ?? sampledAtMs)),
      };
    },
  };
}

/** Examines an etcd that fails its health checks. A member that serves is never examined, and pays nothing for it. */
import { addThreadSample, noThreads } from '#model/process/threads.ts';
import { isTimeout } from '#model/reports/latency.ts';
import { type Findings, type HeldConnections, hungAfterMs } from '#model/rules/diagnosis.ts';
import { createEtcdClient, type EtcdClientOptions } from '../../clients/etcd/etcdClient.ts';
import { logIfProgrammingError } from '../../host/errors.ts';
import {
  lacksDescriptors,
  readDatabaseWriteMs,
  readHeldConnections,
  readRewrittenFiles,
  readThreads,
} from '../../host/vitalSigns.ts';
import type { AgentContext } from '../runtime/context.ts';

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

/** @param leftovers what `readRewrittenFiles` returned while the member still served; null: unknown */
export function startExamination(
  { identity, layout, clock }: AgentContext,
  pid: number,
  leftovers: string | null,
): Examination {
  const nowMs = clock.monotonicMs;
  const beganAtMs = nowMs();
  let sampledAtMs = beganAtMs;
  let threads = noThreads;
  let isOutOfDescriptors = false;
  let heldConnections: HeldConnections | null = null;
  let busyAtMs = beganAtMs;
  let written: { readonly fileMs: number; readonly atMs: number } | null = null;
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
      logIfProgrammingError(error);
      isStuck = isTimeout(error as Error);
    }
    stuckSinceMs = isStuck ? (stuckSinceMs ?? askedAtMs) : null;
  }

  async function watchFiles(): Promise<void> {
    const before = files;
    files = await readRewrittenFiles(layout.dataDir);
    if (before !== null && files !== before) rewroteAtMs = nowMs();
  }

  async function watchDatabase(): Promise<void> {
    const fileMs = await readDatabaseWriteMs(layout.dataDir);
    if (fileMs !== written?.fileMs) written = { fileMs, atMs: written === null ? never : nowMs() };
  }

  async function countConnections(): Promise<void> {
    heldConnections = await readHeldConnections(pid);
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
      if (threads.isBusy) busyAtMs = sampledAtMs;
      isOutOfDescriptors = lacksDescriptors(pid);
      // A complete file is synced, and then loaded. The examination can also begin during that sync.
      const isFinishing = isRewriting() ? !applies() : Boolean(files) && files !== leftovers && threads.diskWaitMs > 0;
      if (threads.isBusy && isFinishing) rewroteAtMs = nowMs();
      begin('files', watchFiles);
      begin('database', watchDatabase);
      begin('connections', countConnections);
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
      const progressAtMs = Math.max(beganAtMs, answeredAtMs, applied?.risenAtMs ?? never, written?.atMs ?? never);
      return {
        forMs: sampledAtMs - beganAtMs,
        stoppedMs,
        diskWaitMs,
        isBusy,
        sinceBusyMs: sampledAtMs - busyAtMs,
        isRewriting: isRewriting(),
        lacksDescriptors: isOutOfDescriptors,
        heldConnections,
        answersLate: nowMs() - answeredAtMs < hungAfterMs,
        applies: applies(),
        writesDatabase: nowMs() - (written?.atMs ?? never) < hungAfterMs,
        sinceProgressMs: Math.max(0, sampledAtMs - progressAtMs),
        stuckMs: Math.max(0, sampledAtMs - (stuckSinceMs ?? sampledAtMs)),
      };
    },
  };
}

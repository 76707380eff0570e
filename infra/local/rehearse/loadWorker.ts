/** The thread of a load (load.ts): starts the writes and records their results. */
import dns, { type LookupOptions } from 'node:dns';
import { parentPort, workerData } from 'node:worker_threads';
import { presentToEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { write } from './kv.ts';
import { type Attempt, type FromLoad, type LoadOptions, type LoadTarget, loadFolder, type ToLoad } from './load.ts';
import { startOpenLoop } from './openLoop.ts';

const timeoutMs = 5_000;
const stateIntervalMs = 250;
/**
 * The writes that are still sent after a pause of this thread. Each needs a TLS connection of its own. On a busy machine,
 * opening more takes longer than the pause, so that each burst causes a larger one, until all writes time out.
 */
const mostLateWrites = 5;

let shown: TlsIdentity | undefined;
const { everyMs, target: firstTarget } = workerData as LoadOptions;
let target = aimedAt(firstTarget);
const beganAtMs = Date.now();
const began = performance.now();
const now = () => performance.now() - began;
const attempts: Attempt[] = [];
const acknowledged: string[] = [];
let offered = 0;
let failed = 0;
let cut = 0;
let lastAckMs = 0;
let longestMs = 0;
let stoppedAtMs: number | null = null;

const { lookup } = dns;
const { resolvesTo } = firstTarget;
// Only this thread has the changed module.
if (resolvesTo !== undefined)
  Object.assign(dns, {
    lookup: (_: string, options: LookupOptions, done: () => void) => lookup(resolvesTo, options, done),
  });

function aimedAt(next: LoadTarget): LoadTarget {
  // The same object keeps its connections open.
  const identity = JSON.stringify(next.identity) === JSON.stringify(shown) ? shown : next.identity;
  shown = identity;
  presentToEtcd(identity ?? null, next.orPlain ?? identity === undefined);
  return next;
}

async function attempt(): Promise<void> {
  const offeredAtMs = now();
  const { addresses, version } = target;
  const address = addresses[offered % addresses.length] ?? '';
  const key = `${loadFolder}/${offered++}`;
  const error = await write(address, version, key, key, timeoutMs).then(
    () => null,
    ({ message }: Error) => message,
  );
  const endedAtMs = now();
  attempts.push({ offeredAtMs, endedAtMs, acknowledged: error === null, ...(error !== null && { error }) });
  if (error !== null) {
    failed++;
    if (/ECONNRESET|EPIPE|socket hang up/.test(error)) cut++;
    return;
  }
  acknowledged.push(key);
  if (stoppedAtMs === null) longestMs = longestGapMs();
  lastAckMs = endedAtMs;
}

function longestGapMs(): number {
  return Math.max(longestMs, (stoppedAtMs ?? now()) - lastAckMs);
}

async function stop(): Promise<void> {
  if (stoppedAtMs !== null) return;
  longestMs = longestGapMs();
  stoppedAtMs = now();
  const record = { beganAtMs, lastedMs: stoppedAtMs, attempts };
  await loop.stop();
  clearInterval(stateTimer);
  send({ result: { offered, failed, cut, longestGapMs: longestMs, acknowledged, record } });
  parentPort?.close();
}

function send(message: FromLoad): void {
  parentPort?.postMessage(message);
}

const sendState = () => send({ state: { offered, failed, longestGapMs: longestGapMs() } });
const stateTimer = setInterval(sendState, stateIntervalMs);
parentPort?.on('message', (message: ToLoad) => {
  if ('stop' in message) return void stop();
  target = aimedAt(message.target);
  void loop.settled().then(() => send({ aimed: message.aim }));
});
const loop = startOpenLoop({ everyMs, longestDelayMs: mostLateWrites * everyMs }, attempt);
sendState();

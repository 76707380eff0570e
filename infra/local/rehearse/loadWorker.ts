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
  const isAcknowledged = await write(address, version, key, key, timeoutMs).then(
    () => true,
    (error: Error) => {
      if (/ECONNRESET|EPIPE|socket hang up/.test(error.message)) cut++;
      return false;
    },
  );
  const endedAtMs = now();
  attempts.push({ offeredAtMs, endedAtMs, acknowledged: isAcknowledged });
  if (!isAcknowledged) {
    failed++;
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
const loop = startOpenLoop({ everyMs }, attempt);
sendState();

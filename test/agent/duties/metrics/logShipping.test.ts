import { appendFileSync, mkdirSync, renameSync } from 'node:fs';
import { beforeEach, expect, test } from '@jest/globals';
import { burstBytes, bytesPerMinute } from '#model/reports/logLimit.ts';
import { createLogShipping } from '../../../../agent/duties/metrics/logShipping.ts';
import { type Layout, layoutBelow } from '../../../../agent/host/layout.ts';
import { type Log, openLog } from '../../../../agent/host/log.ts';
import { fileSource } from '../../../../agent/host/logSources.ts';
import { newFolder } from '../../../folders.ts';
import { waitFor } from '../../../jest/time.ts';
import { awsAnswering, contextWith } from '../context.ts';

type Batch = readonly { readonly timestamp: number; readonly message: string }[];
let layout: Layout;
let log: Log;
let batches: Batch[];
let answer: () => Promise<unknown>;
let aheadMs: number;
/** Ends each pause of the agent. */
let wakes: (() => void)[];

beforeEach(() => {
  layout = layoutBelow(newFolder());
  mkdirSync(`${layout.root}/var/log/etcd`, { recursive: true });
  log = openLog(layout.agentLog, () => {});
  [batches, wakes, aheadMs, answer] = [[], [], 0, async () => {}];
});

function start(ofEtcd = fileSource(layout.etcdLog)) {
  const aws = awsAnswering(async (_service, _operation, input) => {
    await answer();
    batches.push((input as { logEvents: Batch }).logEvents);
  });
  const clock = { epochMs: () => Date.now() + aheadMs, sleep: () => new Promise<void>((wake) => wakes.push(wake)) };
  const identity = { cluster: 'etcd', instanceId: 'i-1' };
  return createLogShipping(contextWith({ identity, layout, aws, clock, log }), ofEtcd);
}

const etcdWrites = (...lines: string[]) => appendFileSync(layout.etcdLog, `${lines.join('\n')}\n`);
const zap = (level: string, msg: string, more = {}) => JSON.stringify({ level, ts: new Date(), msg, ...more });
const events = () => batches.flat().map(({ message }) => JSON.parse(message));
const messages = () => events().map(({ message }) => message);

test.each([
  [zap('warn', 'slow fdatasync'), 'warn slow fdatasync'],
  [zap('fatal', 'discovery failed'), 'error discovery failed'],
  ['2026-12-27 10:00:00.123456 W | wal: sync duration of 2s', 'warn wal: sync duration of 2s'],
  ['2026-12-27 10:00:00.123456 C | etcdmain: no space', 'error etcdmain: no space'],
  ['2026/12/27 10:00:00 sender: error posting to 1f', 'warn sender: error posting to 1f'],
  ['WARNING: 2026/12/27 10:00:00 grpc: closed', 'warn grpc: closed'],
  ['panic: invalid page type', 'error panic: invalid page type'],
])('of etcd, %s is sent', async (line, expected) => {
  etcdWrites(line);
  await start().flush();
  expect(events().map(({ level, message }) => `${level} ${message}`)).toEqual([expected]);
});

test('metrics, information of etcd and unknown text cause no call', async () => {
  log('metrics', { MemberHealthy: 1 });
  etcdWrites(zap('info', 'ready'), '2026-12-27 10:00:00.1 I | raft: failed', '2026/12/27 10:00:00 raft: 1f leads');
  etcdWrites('goroutine 1 [running]:', 'the rest of a long error"}', '{"level":"warn","request":"cut');
  await start().flush();
  expect(batches).toEqual([]);
});

test.each([
  zap('warn', 'apply request took too long', { request: 'txn:<request_put:<key:"/k" value:"a\\" > HIDDEN" > >' }),
  zap('warn', 'apply request took too long', { request: 'authenticate:<name:root simple_token:HIDDEN>' }),
  zap('warn', 'invalid auth token', { token: 'HIDDEN.12' }),
  zap('warn', 'request stats', { 'request content': `name:"a" password:"${'HIDDEN\u2028'.repeat(999)}"` }),
  '2026-12-27 10:00:00.1 W | auth: invalid auth token: HIDDEN.12',
  '2026-12-27 10:00:00.1 W | etcdserver: request "Path:\\"/k\\" Val:\\"HIDDEN\\"" took too long (1s) to execute',
])('values and tokens stay on the instance, also if the agent quotes etcd: %#', async (line) => {
  etcdWrites(line);
  log('command ended', { cause: `first\n${line}\nlast` });
  await start().flush();
  expect(events()).toHaveLength(2);
  expect(JSON.stringify(batches)).not.toContain('HIDDEN');
});

test('no line declares a metric or takes the name of another source', async () => {
  etcdWrites(zap('warn', '","_aws":{},"x":"', { _aws: { Timestamp: 1 }, source: 'agent' }));
  await start().flush();
  expect(events()).toMatchObject([{ source: 'etcd' }]);
  expect(events()[0]).not.toHaveProperty('_aws');
});

test('each line arrives once, across a new file, a half-written line, a failed call and a new agent', async () => {
  const first = start();
  log('one');
  appendFileSync(layout.etcdLog, 'panic: fo');
  await first.flush();
  log('two');
  renameSync(layout.agentLog, `${layout.agentLog}.1`);
  log('three');
  etcdWrites('ur');
  answer = () => Promise.reject(new Error('throttled'));
  await Promise.all([first.flush(), first.flush()]);
  answer = async () => {};
  const second = start();
  await Promise.all([second.flush(), second.flush()]);
  expect(messages().sort()).toEqual(['logs not in CloudWatch', 'one', 'panic: four', 'three', 'two']);
});

test('a flood is counted, and displaces neither errors, nor the agent, nor the last lines', async () => {
  const shipping = start();
  void shipping.keepSending();
  etcdWrites(zap('error', 'early'), ...Array(4_000).fill(zap('warn', 'slow')));
  log('of the agent');
  wakes[0]?.();
  await waitFor(async () => expect(await messages()).toEqual(expect.arrayContaining(['early', 'of the agent'])));
  const dropped = 4_000 - messages().filter((one) => one === 'slow').length;
  expect(events().find(({ fields }) => fields.dropped).fields).toMatchObject({
    dropped,
    mostly: [`${dropped} x slow`],
  });
  const last = 'last'.repeat(400);
  etcdWrites(zap('warn', last));
  await shipping.flush();
  expect(messages()).toContain(last);
});

test('the limit also holds for an agent that restarts, which reports what it did not read', async () => {
  for (; aheadMs <= 240_000; aheadMs += 60_000) {
    etcdWrites(...Array(1_000).fill(zap('error', 'x'.repeat(1_000))));
    await start().flush();
  }
  const bytes = batches.flat().reduce((sum, { message }) => sum + message.length, 0);
  expect(Math.round((bytes - burstBytes) / bytesPerMinute)).toBe(4);
  expect(events().filter(({ fields }) => fields.unread)).toHaveLength(5);
});

test('a wrong clock and old lines give times that CloudWatch accepts in one request', async () => {
  const dayMs = 86_400_000;
  aheadMs = 9 * dayMs;
  etcdWrites(zap('warn', 'old'), zap('warn', 'new', { ts: new Date(Date.now() + aheadMs) }));
  await start().flush();
  const ages = batches.flat().map(({ timestamp }) => Date.now() - timestamp);
  expect(ages.filter((ms) => ms >= 0 && ms < dayMs)).toHaveLength(2);
});

test('an unreadable log of etcd is reported once, and a silent CloudWatch does not hold the instance', async () => {
  const shipping = start(() => Promise.reject(new Error('no journal')));
  await shipping.flush();
  await shipping.flush();
  expect(events()).toMatchObject([{ fields: { error: 'no journal' } }]);
  answer = () => new Promise(() => {});
  log('last');
  const flushed = shipping.flush();
  wakes.at(-1)?.();
  await flushed;
});

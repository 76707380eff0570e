/** Round trips to instances that start late. */
import { EventEmitter } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { expect, jest, test } from '@jest/globals';
import { measureRoundTrips } from '../../../agent/commands/measureRoundTrips.ts';
import { replace } from '../../fakes/builtins.ts';
import { useTimersWithSleep } from '../../fakes/time.ts';

/** Returns the milliseconds until a port responds, which takes two round trips; null if there is no route. */
type Network = (address: string, port: number) => number | null;

/** @returns the result, the elapsed time, and when each connection to the peer port began */
async function measured(addresses: string[], network: Network, timeoutMs = 3_000, receivedBeforeMs = 0) {
  useTimersWithSleep();
  const attempts: string[] = [];
  const connect = ({ host, port }: { host: string; port: number }) => {
    const [socket, ms] = [Object.assign(new EventEmitter(), { destroy() {} }), network(host, port)];
    if (port === 2380) attempts.push(`${host} ${Date.now()}`);
    if (ms === null) queueMicrotask(() => socket.emit('error', { code: 'EHOSTUNREACH' }));
    else setTimeout(() => socket.emit('data') || socket.emit('secureConnect'), ms);
    return socket;
  };
  replace(net, 'createConnection', connect);
  replace(tls, 'connect', connect);
  const context = {
    identity: { instanceId: 'i-1', address: '127.0.0.2' },
    receivedAtMs: performance.now() - receivedBeforeMs,
  };
  const ended = jest.fn((result: object) => ({ ...result, ms: Date.now(), attempts }));
  const work = measureRoundTrips({ addresses, timeoutMs }, context).then(ended, ended);
  while (ended.mock.calls.length === 0 && Date.now() < 10_000) {
    await jest.advanceTimersToNextTimerAsync();
  }
  return Promise.race([work, 'no result']);
}

const trips = (times: object) => Object.entries(times).map(([address, ms]) => ({ address, ms }));

test('each address is measured in turn with six attempts, and the slower port counts', async () => {
  const network: Network = (address, port) => (port === 2380 ? 10 : address === 'a' ? 25 : 4);
  const attempts = (address: string, fromMs: number) => [0, 1, 2, 3, 4, 5].map((n) => `${address} ${fromMs + 60 * n}`);
  expect(await measured(['a', 'b'], network)).toEqual({
    member: 'i-1',
    roundTrips: trips({ a: 12.5, b: 5 }),
    ms: 710,
    attempts: [...attempts('a', 0), ...attempts('b', 400)],
  });
});

test('an instance that is silent at first is retried each second until it responds', async () => {
  const ended = await measured(['a'], () => (Date.now() < 2_000 ? null : 10));
  expect(ended).toMatchObject({ roundTrips: trips({ a: 5 }), ms: 2_410 });
});

test('an instance with a silent port is reported after 30 timeouts, and the others are measured', async () => {
  const ended = await measured(['a', 'b'], (address, port) => (address === 'a' && port === 2379 ? null : 10), 40);
  expect(ended).toMatchObject({ roundTrips: trips({ a: null, b: 5 }), ms: 1_320 });
});

test('silent instances are retried in parallel, until 90 s after the receipt of the command', async () => {
  const ended = await measured(['a', 'b'], () => null, 3_000, 87_800);
  expect(ended).toMatchObject({ roundTrips: trips({ a: null, b: null }), ms: 2_200 });
});

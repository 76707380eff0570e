/** How the attempts of a measurement give its result, with scripted connections and fake time. */
import { EventEmitter } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { expect, jest, test } from '@jest/globals';
import { roundTripMs } from '../../../agent/host/roundTrip.ts';
import { replace } from '../../fakes/builtins.ts';
import { finished, useTimersWithSleep } from '../../fakes/time.ts';

/** @param attempts for each one `MILLISECONDS EVENT...`; events in upper case are error codes */
async function measure(attempts: readonly string[]) {
  useTimersWithSleep();
  const kinds: string[] = [];
  const write = jest.fn();
  let open = 0;
  const connect = (kind: string) => (options: tls.ConnectionOptions) => {
    const [ms, ...events] = attempts[kinds.length]?.split(' ') ?? [];
    kinds.push(options.rejectUnauthorized === false ? `unverified ${kind}` : kind);
    open++;
    const socket = Object.assign(new EventEmitter(), { write, destroy: () => open-- });
    for (const code of events)
      setTimeout(() => socket.emit(code.startsWith('E') ? 'error' : code, { code }), Number(ms));
    return socket;
  };
  replace(net, 'createConnection', connect('http'));
  replace(tls, 'connect', connect('tls'));
  const options = {
    address: '127.0.0.1',
    port: 1,
    localAddress: '127.0.0.2',
    tries: attempts.length,
    timeoutMs: 1_000,
  };
  const ms = await finished(roundTripMs(options).catch(() => null));
  expect([open, jest.getTimerCount()]).toEqual([0, 0]);
  return { ms, kinds, write };
}

test.each([
  ['a response counts half', ['80 connect data'], 40],
  ['a handshake counts half', ['', '80 connect secureConnect'], 40],
  ['a TLS alert counts half', ['', '80 connect ERR_SSL_ALERT'], 40],
  ['a plain response to TLS counts half', ['', '80 connect EPROTO'], 40],
  ['a refusal counts in full', ['80 ECONNREFUSED'], 80],
  ['a reset counts in full', ['80 connect ECONNRESET'], 80],
  ['a closed connection counts only without a response', ['10 connect end', '80 ECONNREFUSED'], 80],
  ['the shortest attempt counts', ['80 ECONNREFUSED', '30 ECONNREFUSED', '50 ECONNREFUSED'], 30],
  ['a timeout after a response does not end the attempts', ['80 ECONNREFUSED', '', '30 ECONNREFUSED'], 30],
  ['a timeout after a closed connection does not end the attempts', ['80 connect end', '', '30 connect end'], 30],
  ['two timeouts end the attempts', ['', '', '30 ECONNREFUSED'], null],
  ['a missing route is no round trip', ['5 EHOSTUNREACH'], null],
])('%s', async (_, attempts, ms) => {
  expect((await measure(attempts)).ms).toBe(ms);
});

test('attempts alternate between HTTP and TLS with any certificate, and send a request only over HTTP', async () => {
  const { kinds, write } = await measure(Array(3).fill('1 connect end'));
  expect(kinds).toEqual(['http', 'unverified tls', 'http']);
  expect(write.mock.calls.flat()).toEqual(Array(2).fill('GET /version HTTP/1.0\r\n\r\n'));
});

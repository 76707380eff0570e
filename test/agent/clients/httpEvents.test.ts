/** How a request reacts to each order of the events of its connection. */
import { EventEmitter } from 'node:events';
import https from 'node:https';
import { expect, test, vi } from 'vitest';
import { type HttpRequest, open } from '../../../agent/clients/http.ts';
import { deadlines, replace } from '../host/builtins.ts';
import { useTimersWithSleep } from '../timersWithSleep.ts';

/** Starts a request whose events and deadline the test controls. */
async function started(more: Partial<HttpRequest> = {}, reusedSocket = false) {
  useTimersWithSleep();
  const deadline = deadlines();
  const outgoing = Object.assign(new EventEmitter(), {
    reusedSocket,
    writableEnded: false,
    end: vi.fn(() => void Object.assign(outgoing, { writableEnded: true })),
    destroy: vi.fn(),
  });
  const sent = Promise.withResolvers<https.RequestOptions>();
  replace(https, 'request', (_url: string, options: https.RequestOptions) => {
    sent.resolve(options);
    return outgoing;
  });
  const result = open({ method: 'GET', url: 'https://a/', timeoutMs: 700, ...more });
  return { outgoing, deadline, result, options: await sent.promise };
}

test.each([
  ['HandshakeFailed', 'connect', false, 'EPROTO'],
  ['Error', '', false, 'EPROTO'],
  ['Error', 'connect secureConnect', false, 'EPROTO'],
  ['Error', 'connect timeout', false, 'no answer within 700 ms'],
  ['Error', '', true, 'EPROTO'],
])('only a failed handshake allows a fallback to HTTP: %s after "%s" (%#)', async (name, events, reused, why) => {
  const { outgoing, deadline, result } = await started({}, reused);
  const socket = new EventEmitter().on('timeout', () => deadline.expire());
  outgoing.emit('socket', socket);
  for (const event of events.split(' ')) socket.emit(event);
  const cause = Object.assign(new Error(), { code: 'EPROTO' });
  outgoing.emit('error', cause);
  await expect(result).rejects.toMatchObject({ name, message: `GET https://a/: ${why}`, cause });
});

test('a new connection neither shares an agent nor resumes a TLS session', async () => {
  const tls = { certificate: 'c', key: 'k', authorities: 'a' };
  const agentOf = async (more: Partial<HttpRequest>) => (await started(more)).options.agent;
  const [shared, own] = [await agentOf({ tls }), await agentOf({ tls, newConnection: true })];
  const options = { cert: 'c', key: 'k', ca: 'a', minVersion: 'TLSv1.2' };
  expect(own).toMatchObject({ keepAlive: false, maxCachedSessions: 0, options });
  expect(await agentOf({ tls })).toBe(shared);
  expect(await agentOf({ tls: { ...tls } })).not.toBe(shared);
});

test.each<[string, (string | number)[], number, number]>([
  ['waits for 100 Continue', [999], 0, 0],
  ['is sent after 1 s without it, and only once', [1_000, 'continue'], 1, 0],
  ['is sent at 100 Continue', ['continue'], 1, 0],
  ['is not sent again after 1 s, and its connection stays open', ['continue', 1_000, 'response', 'end'], 1, 0],
  ['is not sent after the connection has closed', ['close', 1_000], 0, 0],
  ['is not sent after a rejection', ['response', 1_000, 'continue'], 0, 0],
  ['closes its connection once a rejection is read', ['response', 'end'], 0, 1],
])('a binary body %s', async (_rule, steps, sent, closed) => {
  const body = Buffer.from('abc');
  const { outgoing, options } = await started({ method: 'PUT', body });
  const response = new EventEmitter();
  for (const step of steps)
    if (typeof step === 'number') vi.advanceTimersByTime(step);
    else (step === 'end' ? response : outgoing).emit(step, response);
  expect(options.headers).toEqual({ 'content-length': 3, expect: '100-continue' });
  expect(outgoing.end.mock.calls).toEqual(Array(sent).fill([body]));
  expect(outgoing.destroy).toHaveBeenCalledTimes(closed);
});

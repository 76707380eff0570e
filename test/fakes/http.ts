/** Records the requests of a client as they would be sent, and answers them without a connection. */
import { EventEmitter } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { Readable } from 'node:stream';
import { type Answer, replace } from './builtins.ts';
import { deadlines, useTimersWithSleep } from './time.ts';

export interface Sent {
  /** `METHOD URL` */
  readonly line: string;
  /** Names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  readonly timeoutMs: number;
  readonly atMs: number;
}

interface Options {
  readonly method: string;
  readonly headers: object;
  readonly signal: { readonly timeoutMs: number };
}

/** Also uses fake timers, which start at 0. @returns the requests so far */
export function onWire(answer: (request: Sent, index: number) => Answer): Sent[] {
  const sent: Sent[] = [];
  function request(url: string, { method, headers: given, signal: { timeoutMs } }: Options) {
    const outgoing = new EventEmitter();
    const headers = Object.fromEntries(Object.entries(given).map(([name, text]) => [name.toLowerCase(), `${text}`]));
    function end(content: string | Buffer = '') {
      const one = { line: `${method} ${url}`, headers, body: String(content), timeoutMs, atMs: Date.now() };
      const reply = answer(one, sent.push(one) - 1);
      if (reply instanceof Error) return outgoing.emit('error', reply);
      const [statusCode, body = '', more = {}] = reply;
      const response = Object.assign(Readable.from([Buffer.from(body)]), { statusCode, headers: more });
      return outgoing.emit('response', response);
    }
    queueMicrotask(() => outgoing.emit('continue'));
    return Object.assign(outgoing, { end, writableEnded: true });
  }
  useTimersWithSleep();
  deadlines();
  replace(http, 'request', request);
  replace(https, 'request', request);
  return sent;
}

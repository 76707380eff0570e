/** Replaces functions of Node's own modules until the test ends. */
import { EventEmitter } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import { Readable } from 'node:stream';
import { jest } from '@jest/globals';
import { onTestFinished } from '../jest/lifecycle.ts';
import { connectingTo } from './grpcAsJson.ts';

export function replace<Module extends object>(module: Module, name: keyof Module, fake: unknown): void {
  const real = module[name];
  const use = (value: unknown) => {
    Object.assign(module, { [name]: value });
    syncBuiltinESMExports();
  };
  use(fake);
  onTestFinished(() => use(real));
}

/** Until the test ends, calls time out only by `expire`. The lists have the timeouts that are requested from now on. */
export function deadlines() {
  const controller = new AbortController();
  const signal = (timeoutMs: number) => Object.assign(AbortSignal.any([controller.signal]), { timeoutMs });
  const timeout = jest.spyOn(AbortSignal, 'timeout').mockImplementation(signal);
  onTestFinished(() => timeout.mockRestore());
  const earlier = timeout.mock.calls.length;
  const allMs = () => timeout.mock.calls.slice(earlier).flat();
  const [requestedMs, longestMs] = [() => [...new Set(allMs())], () => Math.max(...allMs())];
  return { allMs, requestedMs, longestMs, expire: () => controller.abort() };
}

export type Answer = readonly [status: number, body?: string | Buffer, headers?: object] | Error;

/**
 * Answers all HTTP and HTTPS requests without a connection, and gRPC calls under their URLs in etcd's gateway.
 * @returns the requests so far, as `METHOD URL BODY`
 */
export function answerRequests(answer: (url: string) => Answer): string[] {
  const requests: string[] = [];
  function request(url: string, { method }: { method: string }) {
    const outgoing = new EventEmitter();
    function end(sent = '') {
      requests.push(`${method} ${url} ${sent}`.trim());
      const given = answer(url);
      if (given instanceof Error) return outgoing.emit('error', given);
      const [statusCode, body = '', headers = {}] = given;
      return outgoing.emit('response', Object.assign(Readable.from([Buffer.from(body)]), { statusCode, headers }));
    }
    return Object.assign(outgoing, { end });
  }
  replace(http, 'request', request);
  replace(https, 'request', request);
  const connect = connectingTo((origin, path, body) => {
    requests.push(`GRPC ${origin}/v3${path} ${JSON.stringify(body)}`);
    const given = answer(`${origin}/v3${path}`);
    return given instanceof Error ? given : [given[0], String(given[1] ?? '')];
  });
  replace(http2, 'connect', connect);
  return requests;
}

/** Advances the fake timers until the work ends, also if it waits for real input in between. */
export async function finished<Result>(work: Promise<Result>): Promise<Result> {
  let isDone = false;
  const done = () => (isDone = true);
  work.then(done, done);
  while (!isDone) await jest.advanceTimersToNextTimerAsync();
  return work;
}

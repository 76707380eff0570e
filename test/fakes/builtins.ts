/** Replaces functions of Node's own modules until the test ends. */
import { EventEmitter } from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import { Readable } from 'node:stream';
import { onTestFinished } from '../jest/lifecycle.ts';
import { connectingTo } from './grpcAsJson.ts';

/** @returns a function that restores it earlier */
export function replace<Module extends object>(module: Module, name: keyof Module, fake: unknown): () => void {
  const real = module[name];
  const use = (value: unknown) => {
    Object.assign(module, { [name]: value });
    syncBuiltinESMExports();
  };
  use(fake);
  const restore = () => use(real);
  onTestFinished(restore);
  return restore;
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

/** The modules and globals of Node that a program in a simulated process gets. */
import childProcess from 'node:child_process';
import crypto from 'node:crypto';
import { EventEmitter } from 'node:events';
import type http from 'node:http';
import { createRequire } from 'node:module';
import os from 'node:os';
import { Transform } from 'node:stream';
import { text } from 'node:stream/consumers';
import zlib from 'node:zlib';
import { epochMs } from '../timeline.ts';
import { spawningOf } from './childProcess.ts';
import { dnsOf } from './dns.ts';
import { filesOf, withCallback } from './files.ts';
import { http2Of } from './grpc.ts';
import { networkingOf } from './http.ts';
import type { SimulatedProcess } from './machine.ts';
import { sleepOf, timersOf } from './timers.ts';

const realRequire = createRequire(import.meta.url);

export interface Surroundings {
  readonly require: (name: string) => unknown;
  readonly globals: Readonly<Record<string, unknown>>;
}

export function surroundingsOf(owner: SimulatedProcess): Surroundings {
  const { timeline, conditions, packages } = owner.machine;
  const timers = timersOf(owner);
  const nowMs = () => Math.floor(epochMs + timeline.nowMs + timeline.skippedMs + conditions.clockAheadMs(owner));
  const performance = { now: () => timeline.nowMs };
  const { request, ...networking } = networkingOf(owner, () => new Date(nowMs()).toUTCString());
  const files = filesOf(owner);
  const modules: Readonly<Record<string, unknown>> = {
    ...networking,
    http2: http2Of(owner),
    dgram: { createSocket: silentSocket },
    dns: dnsOf(owner),
    fs: files.fs,
    'fs/promises': files.promises,
    timers,
    'timers/promises': { setTimeout: sleepOf(timers) },
    process: owner.object,
    child_process: { ...childProcess, ...spawningOf(owner) },
    perf_hooks: { performance },
    // Some limits of the tests depend on the load of the machine.
    os: {
      ...os,
      loadavg: () => [0, 0, 0],
      freemem: () => os.totalmem() / 2,
      tmpdir: () => owner.env.TMPDIR ?? os.tmpdir(),
    },
    crypto: { ...crypto, ...owner.machine.chance.crypto },
    zlib: unthreadedZlib,
    // All simulated processes share one heap.
    v8: { setFlagsFromString: () => {} },
    module: { createRequire: () => require },
  };
  const require = (name: string) => modules[name.replace(/^node:/, '')] ?? packages[name] ?? realRequire(name);
  const globals = {
    ...timers,
    Date: dateOf(nowMs),
    Math: owner.machine.chance.Math,
    AbortSignal: signalOf(timers),
    performance,
    process: owner.object,
    fetch: fetchBy(request),
    /** Replaces `import()`. */
    __import: async (name: string) => ({ default: require(name), ...(require(name) as object) }),
  };
  return { require, globals };
}

function dateOf(nowMs: () => number) {
  return class SimulatedDate extends Date {
    constructor(...args: readonly unknown[]) {
      super(...((args.length === 0 ? [nowMs()] : args) as [number]));
    }
    static override now(): number {
      return nowMs();
    }
    static override [Symbol.hasInstance](value: unknown): boolean {
      return Object.prototype.toString.call(value) === '[object Date]';
    }
  };
}

/** Shared, because the signal of every request aborts in the end, and a stack trace is expensive. */
const timedOut = new DOMException('The operation timed out', 'TimeoutError');

function signalOf({ setTimeout }: ReturnType<typeof timersOf>): typeof AbortSignal {
  class SimulatedSignal extends AbortSignal {
    static override timeout(ms: number): AbortSignal {
      const controller = new AbortController();
      setTimeout(() => controller.abort(timedOut), ms).unref();
      return controller.signal;
    }
    static override [Symbol.hasInstance](value: unknown): boolean {
      return value instanceof AbortSignal;
    }
  }
  return SimulatedSignal;
}

/** For the DNS server: no simulated client asks it. */
function silentSocket(): EventEmitter {
  const socket = new EventEmitter();
  return Object.assign(socket, {
    bind() {
      process.nextTick(() => socket.emit('listening'));
      return socket;
    },
    address: () => ({ address: '127.0.0.1', port: 53 }),
    close: (done?: () => void) => process.nextTick(() => done?.()),
    send: () => undefined,
  });
}

/** The timeline does not see the work of zlib's threads. */
const unthreadedZlib = {
  ...zlib,
  gzip: withCallback((content) => zlib.gzipSync(content as Buffer)),
  createGunzip: () => converting(zlib.gunzipSync),
};

function converting(convert: (content: Buffer) => Buffer): Transform {
  const chunks: Buffer[] = [];
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      chunks.push(chunk);
      done();
    },
    flush(done) {
      done(null, convert(Buffer.concat(chunks)));
    },
  });
}

/** As much of `fetch` as the tests use. */
function fetchBy(request: (...args: readonly unknown[]) => http.ClientRequest) {
  return (url: string | URL, { body, headers, ...options }: RequestInit = {}) =>
    new Promise((resolve, reject) => {
      const given = { ...options, headers: Object.fromEntries(new Headers(headers)) };
      const sent = request(url, given, async (response: http.IncomingMessage) => {
        const content = await text(response).catch(reject);
        const { statusCode: status = 0 } = response;
        resolve({ status, ok: status < 300, text: async () => content, json: async () => JSON.parse(String(content)) });
      });
      sent.once('error', reject);
      sent.end(body instanceof URLSearchParams ? String(body) : (body ?? undefined));
    });
}

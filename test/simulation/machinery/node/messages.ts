/**
 * HTTP between simulated processes. A connection carries whole messages as objects, because Node's parser would take a
 * quarter of the simulation's time. Clients and servers get as much of `node:http` as this project and the SDK use.
 */
import { EventEmitter } from 'node:events';
import { Readable, Writable } from 'node:stream';
import { fault } from './fault.ts';
import type { Wire } from './wire.ts';

type Headers = Readonly<Record<string, unknown>>;

export interface Message {
  readonly method?: string;
  readonly url?: string;
  readonly statusCode?: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** `IncomingMessage` */
class Incoming extends Readable {
  readonly #body: Buffer;

  constructor(socket: Wire, { body, method, url, statusCode, headers }: Message) {
    super();
    this.#body = body;
    Object.assign(this, { socket, method, url, statusCode, headers: { ...headers } });
  }
  override _read(): void {
    if (this.#body.length > 0) this.push(this.#body);
    this.push(null);
  }
  override async *[Symbol.asyncIterator](): AsyncGenerator<Buffer, undefined> {
    if (this.#body.length > 0) yield this.#body;
  }
}

/** `ServerResponse`, and the base of `ClientRequest`. */
class Outgoing extends Writable {
  statusCode = 200;
  readonly #headers: Record<string, string> = {};
  readonly #chunks: Buffer[] = [];
  readonly #send: (message: Message) => void;

  constructor(send: (message: Message) => void) {
    super({ autoDestroy: false, highWaterMark: 2 ** 30 });
    this.#send = send;
  }
  setHeader(name: string, value: unknown): void {
    this.#headers[name.toLowerCase()] = String(value);
  }
  writeHead(statusCode: number, headers: Headers = {}): this {
    this.statusCode = statusCode;
    for (const name in headers) this.setHeader(name, headers[name]);
    return this;
  }
  /** A message travels as a whole. */
  flushHeaders(): void {}
  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#chunks.push(chunk);
    done();
  }
  override _final(done: () => void): void {
    const body = Buffer.concat(this.#chunks);
    this.#headers['content-length'] ??= String(body.length);
    this.#send({ statusCode: this.statusCode, headers: this.#headers, body });
    done();
  }
}

/** Returns a server for the simulated network. It emits `request` as Node's does. */
export function httpServer(onRequest?: (...args: never[]) => unknown): EventEmitter {
  const server = new EventEmitter();
  const wires = new Set<Wire>();
  if (onRequest !== undefined) server.on('request', onRequest as () => void);
  server.on('connection', (wire: Wire) => {
    wires.add(wire.once('close', () => wires.delete(wire)));
    // The agent measures round trips with a request in bytes, and ignores the content of the response.
    wire.on('data', () => wire.end('HTTP/1.0 200 OK\r\n\r\n'));
    wire.on('message', (request: Message) => {
      const isHead = request.method === 'HEAD';
      const response = new Outgoing((sent) => wire.post(isHead ? { ...sent, body: Buffer.alloc(0) } : sent));
      response.once('close', () => response.writableFinished || wire.destroy());
      server.emit('request', new Incoming(wire, request), response);
    });
  });
  return Object.assign(server, { closeAllConnections: () => void [...wires].map((wire) => wire.destroy()) });
}

export interface RequestOptions {
  readonly method: string;
  readonly path: string;
  readonly headers: Headers;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Returns a `ClientRequest`.
 * @param release takes the connection back after the response
 */
export function clientRequest(wire: Wire, options: RequestOptions, release: () => void): Writable {
  const { method, path: url, headers, signal } = options;
  const request = new Outgoing((sent) => wire.post({ method, url, headers: sent.headers, body: sent.body }));
  const fail = (error: Error = fault('ECONNRESET', 'read')) => request.destroy(error);
  const closed = () => fail();
  const abort = () => fail(Object.assign(new Error('The operation was aborted'), { name: 'AbortError' }));
  const detach = () => {
    wire.off('error', fail).off('close', closed).off('message', receive);
    signal?.removeEventListener('abort', abort);
  };
  function receive(response: Message): void {
    detach();
    release();
    request.emit('response', new Incoming(wire, response));
  }
  wire.on('error', fail).on('close', closed).on('message', receive);
  signal?.addEventListener('abort', abort);
  request._destroy = (error, done) => {
    if (wire.listeners('message').includes(receive)) wire.destroy();
    detach();
    done(error);
  };
  process.nextTick(() => {
    if (signal?.aborted) return abort();
    request.emit('socket', wire);
    if ('expect' in headers || 'Expect' in headers) request.emit('continue');
  });
  return Object.assign(request.writeHead(0, headers), { reusedSocket: !wire.connecting, setTimeout: () => request });
}

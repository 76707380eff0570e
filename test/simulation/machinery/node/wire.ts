/** The network of a simulated machine: connections inside this process. */
import type { EventEmitter } from 'node:events';
import { Duplex } from 'node:stream';
import { fault } from './fault.ts';
import { handshakeFault, type Presented, type Secured } from './tls.ts';

/** Runs the work after the latency of the network, in the order of the calls. */
export type Later = (work: () => void) => void;

/** One end of a connection: as much of net.Socket as this project uses. */
export class Wire extends Duplex {
  remoteAddress = '127.0.0.1';
  remotePort = 1;
  connecting = false;
  /** Whether it keeps its process running. */
  referenced = true;
  #peer: Wire | null = null;
  readonly #later: Later;
  /** Holds what arrives while the process of this end is stopped. */
  gate: (work: () => void) => void = (work) => work();

  static pair(later: Later): readonly [Wire, Wire] {
    const [near, far] = [new Wire(later), new Wire(later)];
    near.#peer = far;
    far.#peer = near;
    return [near, far];
  }

  constructor(later: Later) {
    super({ allowHalfOpen: false, highWaterMark: 2 ** 30 });
    this.#later = later;
  }

  override _read(): void {}

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    this.#send(Buffer.concat(chunks.map(({ chunk }) => chunk)));
    done();
  }

  override _final(done: () => void): void {
    this.#send(null);
    done();
  }

  /** Sends an object, which the other end emits as `message`. */
  post(message: object): void {
    const peer = this.#peer;
    this.#later(() => peer?.gate(() => peer.destroyed || peer.emit('message', message)));
  }

  #send(chunk: Buffer | null): void {
    const peer = this.#peer;
    const arrive = () => {
      if (peer !== null && !peer.destroyed) peer.push(chunk);
    };
    this.#later(() => peer?.gate(arrive));
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const peer = this.#peer;
    this.#peer = null;
    if (peer !== null && !peer.destroyed) {
      peer.#peer = null;
      if (this.writableFinished) peer.push(null);
      else peer.destroy(fault('ECONNRESET', 'read'));
    }
    done(error);
  }

  /** Ends a connection that no server accepts. */
  refuse(why: Error): void {
    this.#peer = null;
    this.destroy(why);
  }

  setTimeout(): this {
    return this;
  }
  setNoDelay(): this {
    return this;
  }
  setKeepAlive(): this {
    return this;
  }
  ref(): this {
    this.referenced = true;
    return this;
  }
  unref(): this {
    this.referenced = false;
    return this;
  }
}

export interface Network {
  /** Returns why no server can listen there. */
  problem(place: string): Error | null;
  /**
   * @param place `HOST:PORT`, or the path of a socket; port 0: any free one
   * @param server gets `connection` events
   * @returns the place
   */
  listen(place: string, server: EventEmitter): string;
  close(place: string): void;
  /** Returns the server that listens there. */
  at(place: string): Listening | undefined;
  /**
   * @param client null: plain HTTP
   * @returns why a connection fails
   */
  refusal(place: string, client: Presented | null): Error | null;
  /**
   * Emits `connect`, and then `secureConnect` with TLS.
   * @param client default: plain HTTP
   */
  connect(later: Later, place: string, client?: Presented | null): Wire;
}

/** A server. Without `secured`, it accepts plain HTTP. */
export interface Listening extends EventEmitter {
  readonly secured?: Secured;
}

/** @param nowMs epoch milliseconds */
export function createNetwork(nowMs: () => number): Network {
  const servers = new Map<string, Listening>();
  let lastPort = 40_000;

  function refusal(place: string, client: Presented | null): Error | null {
    const server = servers.get(place);
    return server === undefined ? fault('ECONNREFUSED', 'connect') : handshakeFault(client, server.secured, nowMs());
  }

  return {
    refusal,
    problem: (place) => (servers.has(place) ? fault('EADDRINUSE', 'listen') : null),
    listen(wanted, server) {
      const place = wanted.endsWith(':0') ? `${wanted.slice(0, -1)}${++lastPort}` : wanted;
      servers.set(place, server);
      return place;
    },
    close: (place) => void servers.delete(place),
    at: (place) => servers.get(place),
    connect(later, place, client = null) {
      const [near, far] = Wire.pair(later);
      const colon = place.lastIndexOf(':');
      Object.assign(near, { remoteAddress: place.slice(0, colon), remotePort: Number(place.slice(colon + 1)) });
      near.connecting = true;
      // The client can give up before a server has accepted the connection.
      far.on('error', () => {});
      later(() => {
        near.connecting = false;
        if (near.destroyed) return;
        const server = servers.get(place);
        if (server === undefined) return near.refuse(fault('ECONNREFUSED', 'connect'));
        const why = refusal(place, client);
        if (why === null) server.emit('connection', far);
        near.emit('connect');
        if (why !== null) return near.refuse(why);
        if (client !== null) near.emit('secureConnect');
      });
      return near;
    },
  };
}

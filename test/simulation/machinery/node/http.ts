/** `node:http` and `node:net` of a simulated process, on connections inside this process. */
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { resolve } from 'node:path';
import type { Writable } from 'node:stream';
import tls from 'node:tls';
import { urlToHttpOptions } from 'node:url';
import type { SimulatedProcess } from './machine.ts';
import { clientRequest, httpServer } from './messages.ts';
import { routeTo } from './route.ts';
import type { Presented, Secured } from './tls.ts';
import type { Wire } from './wire.ts';

type Any = (...args: readonly unknown[]) => unknown;

/** @param dateOf the clock, for the `Date` header that clients of AWS follow */
export function networkingOf(owner: SimulatedProcess, dateOf: () => string) {
  const { network } = owner.machine;

  function connect(place: string, client: Presented | null = null): Wire {
    const wire = network.connect(routeTo(owner, place, client !== null), place, client);
    owner.hold(wire);
    return wire;
  }

  /** Returns `HOST:PORT`, or the path of a socket, from the arguments of `listen` and `connect`. */
  function placeOf([first, second]: readonly unknown[]): string {
    if (typeof first === 'number') return `${typeof second === 'string' ? second : '0.0.0.0'}:${first}`;
    if (typeof first === 'string') return resolve(owner.cwd, first);
    const { path, port, host = '0.0.0.0' } = first as { path?: string; port?: number; host?: string };
    return path === undefined ? `${host}:${port}` : resolve(owner.cwd, path);
  }

  /** Lets a server listen in the simulated network. */
  function listening<Server extends net.Server>(server: Server): Server {
    let place: string | null = null;
    server.prependListener('connection', (wire: unknown) => owner.hold(wire as Wire));
    const close = () => {
      if (place !== null) network.close(place);
      owner.closings.delete(close);
      place = null;
    };
    const open = (wanted: string) => {
      place = network.listen(wanted, server);
      owner.closings.add(close);
      // Its owner sets the mode of a socket.
      if (place.startsWith('/')) writeFileSync(place, '');
      server.emit('listening');
    };
    return Object.assign(server, {
      listen(...args: readonly unknown[]) {
        const done = args.find((one) => typeof one === 'function');
        if (done !== undefined) server.once('listening', done as () => void);
        const wanted = placeOf(args);
        process.nextTick(() => {
          if (!owner.alive) return;
          const fault = network.problem(wanted);
          if (fault === null) owner.guard(() => open(wanted));
          else server.emit('error', fault);
        });
        return server;
      },
      close(done?: () => void) {
        close();
        process.nextTick(() =>
          owner.guard(() => {
            done?.();
            server.emit('close');
          }),
        );
        return server;
      },
      address() {
        const [address, port] = (place ?? ':').split(':');
        return { address, port: Number(port), family: 'IPv4' };
      },
      ref: () => server,
      unref: () => server,
    });
  }

  /** Keeps idle connections, as Node's does with `keepAlive`. */
  class Agent {
    readonly options: http.AgentOptions;
    readonly idle = new Map<string, Wire[]>();
    maxFreeSockets = 256;

    constructor(options: http.AgentOptions = {}) {
      this.options = options;
    }
    get freeSockets(): Record<string, Wire[]> {
      return Object.fromEntries(this.idle);
    }
    destroy(): void {
      for (const wire of [...this.idle.values()].flat()) wire.destroy();
    }
  }

  function send(given: http.RequestOptions, fallback: Agent, isSecure: boolean): Writable {
    const { method = 'GET', path, signal, socketPath } = given;
    const host = `${given.hostname ?? given.host}:${given.port ?? (isSecure ? 443 : 80)}`;
    const place = socketPath ?? host;
    const agent = given.agent instanceof Agent ? given.agent : fallback;
    const { options, idle } = agent;
    const kept = (idle.get(place) ?? []).filter(({ destroyed }) => !destroyed);
    idle.set(place, kept);
    const client = isSecure ? ({ ...given, ...options } as Presented) : null;
    const wire = kept.pop()?.ref() ?? connect(place, client).on('error', () => {});
    const mayKeep = () => options.keepAlive && (idle.get(place)?.length ?? 0) < agent.maxFreeSockets;
    const release = () => (mayKeep() ? idle.get(place)?.push(wire.unref()) : wire.destroy());
    return clientRequest(wire, { method, path: path ?? '/', headers: { host, ...given.headers }, signal }, release);
  }

  function requestBy(isSecure: boolean) {
    const fallback = new Agent({ keepAlive: true });
    return (...args: readonly unknown[]) => {
      const [first] = args;
      const url = typeof first === 'string' || first instanceof URL ? urlToHttpOptions(new URL(first)) : null;
      const given = args.find((one, index) => typeof one === 'object' && (index > 0 || url === null));
      const request = send({ ...url, ...(given as object) }, fallback, isSecure);
      const onResponse = args.find((one) => typeof one === 'function');
      return (onResponse ? request.once('response', onResponse as Any) : request) as http.ClientRequest;
    };
  }
  const request = requestBy(false);

  function connectSecurely(
    { host = '127.0.0.1', port, ...client }: Presented & { host?: string; port: number },
    done?: Any,
  ) {
    const place = `${host}:${port}`;
    const socket = tlsSocket(connect(place, client), network.at(place)?.secured);
    if (done !== undefined) socket.once('secureConnect', done);
    return socket;
  }

  function createHttpServer(...args: readonly unknown[]): http.Server {
    const server = httpServer(args.find((one) => typeof one === 'function') as Any) as http.Server;
    server.prependListener('request', (_, response) => response.setHeader('date', dateOf()));
    return listening(server);
  }

  const connecting = (...args: readonly unknown[]) => connect(placeOf(args));
  return {
    request,
    http: { ...http, Agent, request, createServer: createHttpServer },
    https: { ...https, Agent, request: requestBy(true) },
    tls: { ...tls, connect: connectSecurely },
    net: {
      ...net,
      connect: connecting,
      createConnection: connecting,
      createServer: (...args: readonly unknown[]) => listening((net.createServer as Any)(...args) as net.Server),
    },
  };
}

/**
 * Returns a connection as `tls.connect` does.
 * @param server as it listens at that place
 */
function tlsSocket(wire: Wire, server: Secured | undefined): Wire {
  const certificate = () => (server === undefined ? undefined : new X509Certificate(server.presented().cert));
  return Object.assign(wire, {
    alpnProtocol: 'h2',
    getPeerX509Certificate: certificate,
    getPeerCertificate: () => {
      const { serialNumber, subjectAltName } = certificate() ?? {};
      return { serialNumber, subjectaltname: subjectAltName };
    },
  });
}

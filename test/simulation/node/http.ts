/** `node:http` and `node:net` of a simulated process: Node's own, on connections inside this process. */
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { resolve } from 'node:path';
import tls from 'node:tls';
import type { SimulatedProcess } from './machine.ts';
import { routeTo } from './route.ts';
import type { Presented, Secured } from './tls.ts';
import type { Wire } from './wire.ts';

type Any = (...args: readonly unknown[]) => unknown;

/** @param dateOf the clock, for the `Date` header that clients of AWS follow */
export function networkingOf(owner: SimulatedProcess, dateOf: () => string) {
  const { network } = owner.machine;

  function connect(place: string, client: Presented | null = null): Wire {
    const wire = network.connect(routeTo(owner, place), place, client);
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
      endChecks(server);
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

  class Agent extends http.Agent {
    override createConnection({ host = 'localhost', port = 80, socketPath }: http.ClientRequestArgs): Wire {
      return connect(socketPath ?? `${host}:${port}`);
    }
  }
  const globalAgent = new Agent({ keepAlive: true });

  class SecureAgent extends http.Agent {
    readonly protocol = 'https:';
    override createConnection({ host = 'localhost', port = 443, ...options }: http.ClientRequestArgs): Wire {
      return connect(`${host}:${port}`, options as Presented);
    }
  }

  const requestBy =
    (agent: http.Agent) =>
    (...args: readonly unknown[]): http.ClientRequest => {
      const at = typeof args[0] === 'string' || args[0] instanceof URL ? 1 : 0;
      const hasOptions = typeof args[at] === 'object';
      const options = { agent, ...(hasOptions && (args[at] as object)) };
      const rest = args.slice(hasOptions ? at + 1 : at);
      return (http.request as Any)(...args.slice(0, at), options, ...rest) as http.ClientRequest;
    };
  const request = requestBy(globalAgent);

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
    const server = (http.createServer as Any)(...args) as http.Server;
    server.prependListener('request', (_, response) => response.setHeader('date', dateOf()));
    return listening(server);
  }

  const connecting = (...args: readonly unknown[]) => connect(placeOf(args));
  return {
    request,
    http: { ...http, Agent, globalAgent, request, createServer: createHttpServer },
    https: { ...https, Agent: SecureAgent, request: requestBy(new SecureAgent()) },
    tls: { ...tls, connect: connectSecurely },
    net: {
      ...net,
      connect: connecting,
      createConnection: connecting,
      createServer: (...args: readonly unknown[]) => listening((net.createServer as Any)(...args) as net.Server),
    },
  };
}

/** Ends the real timer with which Node checks the connections of a server. It would keep the simulation in memory. */
export function endChecks(server: net.Server): void {
  const key = Object.getOwnPropertySymbols(server).find((one) => /connectionsCheckingInterval/.test(String(one)));
  if (key !== undefined) clearInterval(Reflect.get(server, key));
}

/** Returns a connection as `tls.connect` does. @param server as it listens at that place */
function tlsSocket(wire: Wire, server: Secured | undefined): Wire {
  const certificate = () => (server === undefined ? undefined : new X509Certificate(server.presented().cert));
  return Object.assign(wire, {
    alpnProtocol: 'h2',
    getPeerX509Certificate: certificate,
    getPeerCertificate: () => ({ serialNumber: certificate()?.serialNumber }),
  });
}

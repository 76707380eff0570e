/**
 * The proxy in front of one instance's etcd. It listens on the instance's address and forwards connections to the
 * address where etcd listens.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';
import { httpPort } from '#model/dns/addresses.ts';
import { listening } from '../aws/regions/network.ts';
import type { ClientFinder } from './clientFinder.ts';
import {
  hiddenAddress,
  locationOfAddress,
  locationOfInstance,
  type ProxiedInstance,
  type ProxyConfiguration,
} from './configuration.ts';
import { type ProxiedConnection, proxyConnection } from './connection.ts';
import { isIdle, type Location, type Paces, pacesOfConnection, proxiedPorts, undisturbed } from './rules.ts';

export interface Front {
  readonly instance: ProxiedInstance;
  /** Applies changed links to the open connections. */
  configurationChanged(): Promise<void>;
  /** Accepts no new connections. Open connections end when their processes do. */
  close(): void;
}

export interface FrontOptions {
  readonly instance: ProxiedInstance;
  readonly configuration: () => ProxyConfiguration;
  readonly clientFinder: ClientFinder;
  readonly log: (line: string) => void;
}

/**
 * Interval for retrying a port that is in use, or that etcd does not serve yet. An etcd that was started without a proxy
 * keeps its port, and clients reach it directly, until it restarts.
 */
const retryMs = 250;

/** The other end of a connection. */
interface Client {
  readonly socket: Socket;
  readonly port: number;
  /** Absent until a link needs it. */
  location?: Location;
}

/** @throws Error with the command to type, if this machine lacks the address or the one behind it */
export async function openFront(options: FrontOptions): Promise<Front> {
  const { instance, configuration } = options;
  const live = new Map<ProxiedConnection, Client>();
  const here = locationOfInstance(instance);
  const servers = new Set<Server>();
  const retries = new Set<NodeJS.Timeout>();
  let closed = false;
  const behind = hiddenAddress(instance.address);

  // Finding a client takes about 10 ms of CPU, which a cluster without cuts and delays does not spend.
  const isDisturbed = () => !configuration().links.every(isIdle);

  async function locate(client: Client): Promise<void> {
    client.location ??= (await clientOf(client.socket, client.port, options)) ?? {
      region: here.region,
      instance: null,
    };
  }

  function pacesFor({ location, port }: Client): Paces {
    if (location === undefined) return { there: undisturbed, back: undisturbed };
    return pacesOfConnection(configuration().links, location, here, port);
  }

  async function accept(socket: Socket, port: number, onRefused: () => void): Promise<void> {
    // An error before proxyConnection adds its listener would end this process.
    socket.on('error', () => {});
    const client: Client = { socket, port };
    if (isDisturbed()) await locate(client);
    if (socket.destroyed) return;
    const dial = () =>
      connect({ host: behind, port, allowHalfOpen: true }).once('error', ({ code }: NodeJS.ErrnoException) => {
        if (code === 'ECONNREFUSED') onRefused();
      });
    const connection = proxyConnection(socket, pacesFor(client), dial, () => live.delete(connection));
    live.set(connection, client);
  }

  function listenLater(port: number): void {
    if (closed) return;
    const timer = setTimeout(() => {
      retries.delete(timer);
      listen(port).catch((failure: Error) => options.log(failure.message));
    }, retryMs);
    retries.add(timer);
  }

  async function listen(port: number): Promise<void> {
    // Agents learn from a refused connection that a member has no port for HTTP. A proxy could only reset it.
    const followsEtcd = port === httpPort;
    if (followsEtcd && !(await isServed(behind, port))) return listenLater(port);
    const server = createServer(
      { allowHalfOpen: true, pauseOnConnect: true },
      (socket) => void accept(socket, port, onRefused),
    );
    function onRefused(): void {
      if (!followsEtcd || !servers.delete(server)) return;
      server.close();
      listenLater(port);
    }
    try {
      await listening(server, port, instance.address);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
      return listenLater(port);
    }
    if (closed) server.close();
    else servers.add(server);
  }

  await Promise.all(proxiedPorts.map(listen));
  return {
    instance,
    async configurationChanged() {
      if (isDisturbed()) await Promise.all([...live.values()].map(locate));
      for (const [connection, client] of live) connection.setPaces(pacesFor(client));
    },
    close() {
      closed = true;
      for (const timer of retries) clearTimeout(timer);
      for (const server of servers) server.close();
    },
  };
}

/** Returns null for a process that belongs to no instance, such as an operator's tool. */
async function clientOf(
  socket: Socket,
  port: number,
  { instance, configuration, clientFinder }: FrontOptions,
): Promise<Location | null> {
  const { remoteAddress: address = '', remotePort = 0 } = socket;
  const bound = locationOfAddress(configuration(), address);
  if (bound !== null) return bound;
  const local = { address, port: remotePort };
  const root = await clientFinder.find({ local, remote: { address: instance.address, port } });
  const instanceOfClient = configuration().instances.find((one) => one.root === root);
  return instanceOfClient === undefined ? null : locationOfInstance(instanceOfClient);
}

function isServed(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = connect({ host, port }, () => {
      probe.end();
      resolve(true);
    });
    probe.on('error', () => resolve(false)).resume();
  });
}

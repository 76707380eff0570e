/**
 * The DNS server of a region, which acts as the resolver of its VPC. It answers authoritatively for the zones of Route
 * 53 and for load balancers, over UDP and TCP, and refuses other names. For latency routing it returns the records of
 * its own region, otherwise the first ones.
 *
 * Not supported: recursion, delegation below a zone, wildcards, name compression, DNSSEC, zone transfers.
 */
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { requireLoopback } from '../../loopback.ts';
import { type Resolve, rememberingAbsentNames } from './absentNames.ts';
import { answerTo, type ServedZone } from './answer.ts';
import { answerBytes } from './message.ts';

export interface DnsServerOptions {
  /** Loopback addresses in order of preference. Later ones are for machines without the first. */
  readonly addresses: readonly string[];
  /** Ports in order of preference; 0 for any free port. */
  readonly ports?: readonly number[];
  /** Called for each query. */
  readonly zones: () => readonly ServedZone[];
  /** Whether it has a negative cache. Called for each query. Default: no. */
  readonly remembersAbsent?: () => boolean;
  /** `eu-west-1` */
  readonly region: string;
  /** Writes one line to the log of the local AWS. */
  readonly log: (line: string) => void;
}

export interface DnsServer {
  readonly address: string;
  /** 53 if this process may use it. */
  readonly port: number;
  /** Returns the addresses that a query for this name would get now, without the negative cache. */
  addressesOf(name: string): readonly string[];
  close(): Promise<void>;
}

/** DNS, then multicast DNS, which some tools also know, then any free port. Ports below 1024 usually need root. */
const usualPorts = [53, 5353, 0];
/** Timeout for idle connections in milliseconds. */
const idleMs = 10_000;

/** @throws Error if no address and port is available */
export async function startDns({
  addresses,
  ports = usualPorts,
  zones,
  remembersAbsent,
  region,
  log,
}: DnsServerOptions): Promise<DnsServer> {
  const resolve: Resolve = (query) => answerTo(query, zones(), region);
  const remembering = rememberingAbsentNames(resolve);
  const answer = (message: Buffer, transport: 'udp' | 'tcp') => {
    try {
      return answerBytes(message, remembersAbsent?.() ? remembering : resolve, transport);
    } catch (error) {
      log(`dns: ${(error as Error).stack ?? error}`);
      return null;
    }
  };
  const addressesOf = (name: string) => {
    const { answers = [] } = resolve({ questions: [{ name, type: 'A' }] });
    return answers.flatMap((one) => (one.type === 'A' ? [one.data] : []));
  };
  const refusals: string[] = [];
  for (const address of addresses) {
    for (const port of ports) {
      try {
        const server = await listen(address, port, answer);
        if (server.port !== 53) log(`dns: listening on ${address}:${server.port}; ${refusals.join('; ')}`);
        return { ...server, addressesOf };
      } catch (error) {
        refusals.push((error as Error).message);
      }
    }
  }
  throw new Error(`the DNS server could not listen on any address: ${refusals.join('; ')}`);
}

type Answering = (message: Buffer, transport: 'udp' | 'tcp') => Buffer | null;

async function listen(address: string, wanted: number, answer: Answering): Promise<Omit<DnsServer, 'addressesOf'>> {
  requireLoopback(address, 'the DNS server');
  const udp = await openUdp(address, wanted, answer);
  const { port } = udp.address();
  const connections = new Set<Socket>();
  const tcp = await openTcp(address, port, answer, connections).catch((error: Error) => {
    udp.close();
    throw error;
  });
  return {
    address,
    port,
    async close() {
      for (const connection of connections) connection.destroy();
      await Promise.all([
        new Promise<void>((resolve) => udp.close(() => resolve())),
        new Promise<void>((resolve) => tcp.close(() => resolve())),
      ]);
    },
  };
}

async function openUdp(address: string, port: number, answer: Answering): Promise<UdpSocket> {
  const socket = createSocket('udp4');
  socket.on('message', (message, { address: to, port: toPort }) => {
    const bytes = answer(message, 'udp');
    // The client may have gone, so errors are ignored.
    if (bytes !== null) socket.send(bytes, toPort, to, () => undefined);
  });
  try {
    await once(socket.bind({ address, port, exclusive: true }), 'listening');
  } catch (error) {
    socket.close();
    throw error;
  }
  return socket.on('error', () => undefined);
}

async function openTcp(address: string, port: number, answer: Answering, connections: Set<Socket>): Promise<Server> {
  const server = createServer((connection) => {
    connections.add(connection);
    connection.once('close', () => connections.delete(connection));
    connection.on('error', () => connection.destroy());
    connection.setTimeout(idleMs, () => connection.destroy());
    let buffered: Buffer = Buffer.alloc(0);
    connection.on('data', (piece: Buffer) => {
      buffered = Buffer.concat([buffered, piece]);
      // Over TCP, each message starts with its length.
      while (buffered.length >= 2 && buffered.length >= 2 + buffered.readUInt16BE(0)) {
        const end = 2 + buffered.readUInt16BE(0);
        const bytes = answer(buffered.subarray(2, end), 'tcp');
        buffered = buffered.subarray(end);
        if (bytes === null) return connection.destroy();
        const length = Buffer.alloc(2);
        length.writeUInt16BE(bytes.length);
        connection.write(Buffer.concat([length, bytes]));
      }
      return undefined;
    });
  });
  await once(server.listen({ host: address, port, exclusive: true }), 'listening');
  return server.on('error', () => undefined);
}

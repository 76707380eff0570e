/**
 * The network of the hosts: one bridge in the namespace of the test, without a route to anywhere else. The metadata
 * address of EC2 is an address of that bridge, where the local AWS answers. Hosts keep their addresses in 127.0.0.0/8,
 * which `route_localnet` lets cross the bridge (kernel documentation: ip-sysctl).
 */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { type MetadataSource, metadataOf } from '../../infra/local/aws/ec2/metadata.ts';
import { ofImage } from './image.ts';
import { isApart } from './namespaces.ts';
import { run } from './programs.ts';

const metadataAddress = '169.254.169.254';
const bridge = 'hosts';

export interface Network {
  /** Connects a host. Returns the path of its network namespace. Throws if the network is not isolated. */
  plug(source: MetadataSource): Promise<string>;
  /** Disconnects a host without closing its connections. */
  unplug(source: MetadataSource): Promise<void>;
}

const ip = (words: string) => run(...ofImage('usr/bin/ip'), ...words.split(' '));
const allowLoopbackAddresses = ['sh', '-c', 'echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet'];
/** Constant, so that the neighbours of a host still reach it after a reboot. */
const macOf = (host: string) => `02:00:00:00:00:${Number(host).toString(16).padStart(2, '0')}`;

/** @throws Error outside of the namespaces of `npm test -- --host`, before it changes anything */
export async function createNetwork(): Promise<Network> {
  if (!isApart()) throw new Error('hosts only boot in their own namespaces: run npm test -- --host');
  await requireNoWayOut('');
  await ip('link set lo up');
  await ip(`link add ${bridge} up address ${macOf('1')} type bridge`);
  await ip(`address add ${metadataAddress}/32 dev ${bridge}`);
  await run(...allowLoopbackAddresses);
  const answers = new Map<string | undefined, RequestListener>();
  const server = createServer((request, response) =>
    (answers.get(request.socket.remoteAddress) ?? (() => response.writeHead(403).end()))(request, response),
  );
  await once(server.listen(80, metadataAddress).unref(), 'listening');

  return {
    async plug(source) {
      const { address } = source.instance();
      const { subnet, host, name } = partsOf(address);
      const path = `/run/netns/${name}`;
      await ip(`netns add ${name}`);
      await ip(`link add ${name} up master ${bridge} type veth peer eth0 address ${macOf(host)} netns ${name}`);
      await run('nsenter', `--net=${path}`, ...allowLoopbackAddresses);
      // The table `local` is searched first, and has 127.0.0.0/8 for the loopback interface.
      await ip(`route replace table local ${address} dev ${bridge} src ${subnet}.1`);
      for (const words of [
        'link set lo up',
        'link set eth0 up',
        `address add ${address}/32 dev eth0`,
        `route add table local ${subnet}.0/24 dev eth0 src ${address}`,
        `route add ${metadataAddress} dev eth0 src ${address}`,
      ])
        await ip(`-netns ${name} ${words}`);
      await requireNoWayOut('');
      await requireNoWayOut(`-netns ${name} `);
      await requireOwnMetadata();
      answers.set(address, metadataOf(source, metadataAddress));
      return path;
    },
    async unplug(source) {
      const { name } = partsOf(source.instance().address);
      await ip(`link delete ${name}`);
      await ip(`netns delete ${name}`);
    },
  };
}

function partsOf(address: string): { subnet: string; host: string; name: string } {
  const [, subnet = '', host = ''] = /^(.*)\.(\d+)$/.exec(address) ?? [];
  return { subnet, host, name: `host${host}` };
}

interface Route {
  readonly type?: string;
  readonly dst: string;
  readonly dev?: string;
  readonly gateway?: string;
}

const routesOf = async (options: string) => JSON.parse(await ip(`${options}-json route show table all`)) as Route[];

/**
 * Allows only the routes of this file, for IPv4 and IPv6.
 * @param options of `ip` that select the namespace
 */
async function requireNoWayOut(options: string): Promise<void> {
  const own = new RegExp(`^(lo|eth0|${bridge}|host\\d+)$`);
  const found = (await routesOf(options)).find(
    ({ dst, dev = '', gateway }) => dst === 'default' || gateway || !own.test(dev),
  );
  if (found) throw new Error(`no host boots, because its network has the route ${JSON.stringify(found)}`);
}

async function requireOwnMetadata(): Promise<void> {
  const routes = (await routesOf('')).filter(({ dst }) => dst === metadataAddress);
  if (routes.length === 0 || routes.some(({ type, dev }) => type !== 'local' || dev !== bridge))
    throw new Error(`no host boots, because ${metadataAddress} is not local to the bridge: ${JSON.stringify(routes)}`);
}

/** Finds the members through the cluster's SRV name, as a client does. */
import { promises } from 'node:dns';
import { poll } from '../../../agent/host/poll.ts';
import type { DnsServer } from '../aws/dns/index.ts';

export interface Followed {
  /** The members of the last answer that had any. */
  addresses(): readonly string[];
  stop(): void;
}

/** The leader's agent needs a round to send the records, and Route 53 up to 60 s to serve them (propagation.ts). */
const firstAnswerMs = 90_000;
const askAgainMs = 100;

/**
 * Resolves the members each time the records expire, rather than before each operation.
 * @param domain of the cluster, as clients pass it to `--discovery-srv`
 * @param onAnswer called after each answer with members
 * @param ttlSeconds of the records
 * @throws Error if there are no records within `firstAnswerMs`
 */
export async function followDns(
  server: Pick<DnsServer, 'address' | 'port'>,
  domain: string,
  onAnswer: (addresses: readonly string[]) => void = () => {},
  ttlSeconds = 1,
): Promise<Followed> {
  const resolver = resolverOf(server);
  let addresses = await firstAnswer(resolver, domain);
  const refresh = async () => {
    const found = await discover(resolver, domain).catch(() => []);
    if (found.length === 0) return;
    addresses = found;
    onAnswer(found);
  };
  const timer = setInterval(() => void refresh(), ttlSeconds * 1_000);
  return { addresses: () => addresses, stop: () => clearInterval(timer) };
}

export function resolverOf({ address, port }: Pick<DnsServer, 'address' | 'port'>): promises.Resolver {
  const resolver = new promises.Resolver({ timeout: 2_000, tries: 2 });
  resolver.setServers([`${address}:${port}`]);
  return resolver;
}

async function firstAnswer(resolver: promises.Resolver, domain: string): Promise<readonly string[]> {
  return poll({ everyMs: askAgainMs, withinMs: firstAnswerMs }, async () => {
    const found = await discover(resolver, domain).catch((error: Error) => error);
    if (!(found instanceof Error) && found.length > 0) return found;
    const why = found instanceof Error ? `: ${found.message}` : '';
    return `no SRV records for the members in ${domain} within ${firstAnswerMs / 1000} s${why}`;
  });
}

/** Both services that etcd's clients look up. A cluster that migrates to TLS has records of both. */
const services = ['_etcd-client-ssl._tcp', '_etcd-client._tcp'] as const;

/** @throws Error if neither service has records */
async function discover(resolver: promises.Resolver, domain: string): Promise<readonly string[]> {
  const lookups = services.map((service) => resolver.resolveSrv(`${service}.${domain}`));
  const targets = await Promise.any(lookups).catch(({ errors: [first] }: AggregateError) => Promise.reject(first));
  const found = await Promise.all(targets.map(({ name }) => resolver.resolve4(name)));
  return found.flat();
}

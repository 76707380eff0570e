/** The SDK's clients. Each keeps its endpoint, region and credentials, so it is created at its first use. */

const caches: Map<string, unknown>[] = [];

/** Returns a map for values that never change within one account. */
export function createAccountCache<Value>(): Map<string, Value> {
  const cache = new Map<string, Value>();
  caches.push(cache);
  return cache;
}

/** Forgets all clients and cached answers, for a process that continues with another AWS, as tests do. */
export function clearAccountCaches(): void {
  for (const cache of caches) cache.clear();
}

/** Returns a function that creates one client for each region and reuses it. */
export function perRegion<Client>(make: (region: string) => Client): (region: string) => Client {
  const clients = createAccountCache<Client>();
  return (region) => {
    const known = clients.get(region) ?? make(region);
    clients.set(region, known);
    return known;
  };
}

/** As `perRegion`, for the one client whose region the SDK reads from the environment. */
export function inOwnRegion<Client>(make: () => Client): () => Client {
  const clientIn = perRegion(make);
  return () => clientIn('own');
}

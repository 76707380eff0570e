/** The process that runs the proxies. It receives its configuration over IPC and exits with its parent. */
import { preventExitDeadlock } from '../../../agent/host/exitDeadlock.ts';
import { createClientFinder } from './clientFinder.ts';
import type { FromProxies, ProxyConfiguration, ToProxies } from './configuration.ts';
import { type Front, openFront } from './front.ts';

const clientFinder = createClientFinder();
const fronts = new Map<string, Front>();
let configuration: ProxyConfiguration = { regions: [], instances: [], links: [] };
/** Serializes the updates. */
let applying: Promise<void> = Promise.resolve();

// Ctrl-C signals every process of the terminal. The proxies are needed until the local AWS has closed.
for (const signal of ['SIGINT', 'SIGHUP'] as const) process.on(signal, () => {});
preventExitDeadlock();
process.once('disconnect', () => process.exit(0));
process.on('message', (message: ToProxies) => {
  applying = applying
    .then(() => apply(message))
    .catch((error: Error) => send({ kind: 'log', line: String(error.stack) }));
});

async function apply({ number, configuration: next }: ToProxies): Promise<void> {
  configuration = next;
  clientFinder.setRoots(next.instances.map(({ root }) => root));
  for (const [id, front] of fronts) {
    if (next.instances.some(({ instanceId }) => instanceId === id)) continue;
    front.close();
    fronts.delete(id);
  }
  await Promise.all([...fronts.values()].map((front) => front.configurationChanged()));
  const faults: Record<string, string> = {};
  const fresh = next.instances.filter(({ instanceId }) => !fronts.has(instanceId));
  await Promise.all(
    fresh.map(async (instance) => {
      try {
        const log = (line: string) => send({ kind: 'log', line: `${instance.instanceId}: ${line}` });
        fronts.set(
          instance.instanceId,
          await openFront({ instance, configuration: () => configuration, clientFinder, log }),
        );
      } catch (error) {
        faults[instance.instanceId] = (error as Error).message;
      }
    }),
  );
  send({ kind: 'taken', number, faults });
}

function send(message: FromProxies): void {
  // Without a parent, this process exits too.
  if (process.connected) process.send?.(message, () => {});
}

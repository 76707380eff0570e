/** V8's counts of the code that has run, for `--coverage`. */
import { type Profiler, Session } from 'node:inspector/promises';
import { fileURLToPath } from 'node:url';

/** Counts until the process ends. After a stop, V8 would count nothing in the modules that later files share. */
let session: Session | undefined;

export async function startCounting(): Promise<void> {
  if (session !== undefined) return;
  session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
}

/** Returns the counts since the last call. Each `url` is a path, as jest expects it. */
export async function takeCounts(): Promise<readonly Profiler.ScriptCoverage[]> {
  const { result = [] } = (await session?.post('Profiler.takePreciseCoverage')) ?? {};
  return result
    .filter(({ url }) => url.startsWith('file:'))
    .map((script) => ({ ...script, url: fileURLToPath(script.url) }));
}

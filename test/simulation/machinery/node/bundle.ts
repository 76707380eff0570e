/** Bundles tests and the local AWS for a simulated process. */
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { build, type Plugin } from 'esbuild';

const levelInMemory = `
const { MemoryLevel } = require('memory-level');
exports.Level = class extends MemoryLevel { constructor(folder, options) { super(options); } };
`;

const changes: Plugin = {
  name: 'changes',
  setup({ onLoad, onResolve }) {
    // LevelDB has threads, whose work the timeline does not see.
    onResolve({ filter: /^level$/ }, () => ({ path: 'level', namespace: 'memory' }));
    onLoad({ filter: /.*/, namespace: 'memory' }, () => ({ contents: levelInMemory, resolveDir: import.meta.dirname }));
    // Its names of files without an extension match no file of a bundle.
    onLoad({ filter: /dynalite\/index\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replaceAll("' + action)", "' + action + '.js')"),
    }));
    onLoad({ filter: /\/(infra|test|agent|tasks|workflows)\/.*\.ts$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8')
        .replaceAll('import.meta.dirname', JSON.stringify(dirname(path)))
        .replaceAll('import.meta.url', JSON.stringify(`file://${path}`)),
      loader: 'ts',
    }));
  },
};

/** @returns path of a CommonJS bundle */
export async function bundled(entry: string): Promise<string> {
  const outfile = join(mkdtempSync(join(tmpdir(), 'bundle-')), 'index.cjs');
  await build({
    entryPoints: [entry],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: 'node26',
    external: ['esbuild', 'aws-cdk-lib', 'cdk-nag', '@jest/globals', 'expect'],
    plugins: [changes],
    logLevel: 'error',
  });
  return outfile;
}

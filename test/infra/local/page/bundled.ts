import { build } from 'esbuild';

/** Bundles a script of browser/, which is type-checked with the DOM's types, unlike the rest of the project. */
export async function bundled(name: string): Promise<string> {
  const entry = new URL(`./browser/${name}.ts`, import.meta.url).pathname;
  const built = await build({ entryPoints: [entry], bundle: true, format: 'iife', globalName: name, write: false });
  return built.outputFiles[0]?.text ?? '';
}

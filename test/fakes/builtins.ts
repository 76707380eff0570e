import { syncBuiltinESMExports } from 'node:module';
import { onTestFinished } from '../jest/lifecycle.ts';

/** @returns a function that restores it earlier */
export function replace<Module extends object>(module: Module, name: keyof Module, fake: unknown): () => void {
  const real = module[name];
  const use = (value: unknown) => {
    Object.assign(module, { [name]: value });
    syncBuiltinESMExports();
  };
  use(fake);
  const restore = () => use(real);
  onTestFinished(restore);
  return restore;
}

/**
 * Returns a function that restores the environment variables as they are now. It keeps the object `process.env`: with
 * another one, `vi.unstubAllEnvs` no longer deletes variables, and later test files of the worker inherit them.
 */
export function savedEnvironment(): () => void {
  const saved = { ...process.env };
  return () => {
    for (const name of Object.keys(process.env)) if (!(name in saved)) delete process.env[name];
    Object.assign(process.env, saved);
  };
}

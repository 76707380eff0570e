import { explain, toFailure } from '../../tasks/executions/decide/explainError.ts';
import { handler as bareRecoveryHandler } from '../../tasks/recovery/index.ts';

/** For a `catch` of a task's function: rejects with what the console shows, and with the code and the ways out. */
export function rethrowExplained(error: Error): never {
  const { cause, code, member, ways } = explain(toFailure({ Error: error.name, Cause: error.message }));
  throw Object.assign(error, { message: cause, code, member, ways });
}

export const recoveryHandler: typeof bareRecoveryHandler = (...given) =>
  bareRecoveryHandler(...given).catch(rethrowExplained);

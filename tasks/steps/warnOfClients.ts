import { readCertifiedClients } from '../aws/authorityRecord.ts';
import { clientWarnings } from '../cluster/decide/clientWarnings.ts';
import { readPauseWarnings } from '../cluster/readPauses.ts';

/** Returns the warnings of clients that cannot connect again. A failed read is a warning too. */
export async function readClientWarnings(): Promise<readonly string[]> {
  return clientWarnings(await readCertifiedClients().catch((error: Error) => error));
}

/**
 * Returns a task that adds expired and locked-out clients to the `warnings` of a plan. It is for every operation that
 * restarts or replaces members: TLS checks a certificate only when a connection is opened. It refuses no operation.
 * It also adds that the cluster is paused, for an operator who has started the execution in the console.
 * @param listInstances returns those that the plan restarts or replaces, whose own pauses it adds too
 */
export function warnOfClients<Input, Plan extends object>(
  plan: (input: Input) => Promise<Plan>,
  listInstances: (planned: Plan) => readonly string[] = () => [],
) {
  return async (input: Input): Promise<Plan & { readonly warnings?: readonly string[] }> => {
    const planned: Plan & { readonly warnings?: readonly string[] } = await plan(input);
    const added = [...(await readClientWarnings()), ...(await readPauseWarnings(listInstances(planned)))];
    return added.length === 0 ? planned : { ...planned, warnings: [...(planned.warnings ?? []), ...added] };
  };
}

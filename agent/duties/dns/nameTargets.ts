/** Reports where the clients' names point. It uses the record only while the agents may not change one of them. */
import { isDeepStrictEqual } from 'node:util';
import { listNameTargets, type NameTarget, type NameValue, noteInstances } from '#model/dns/nameTargets.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentBasics } from '../runtime/basics.ts';

/** Returns null if the record does not answer. */
export async function readNameTargets(
  values: readonly NameValue[],
  { record, log }: Pick<AgentBasics, 'record' | 'log'>,
): Promise<readonly NameTarget[] | null> {
  if (values.every(({ isManaged }) => isManaged)) return listNameTargets(values, {});
  try {
    const before = (await record.read('names'))?.instances ?? {};
    const instances = noteInstances(values, before);
    if (!isDeepStrictEqual(instances, before)) await record.writeNames({ instances });
    return listNameTargets(values, instances);
  } catch (error) {
    log('targets of the names not noted', { error: describeError(error) }, 'warn');
    return null;
  }
}

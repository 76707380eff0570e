import { isUnderWay } from '#etcd/adoption.ts';
import { putSettings, readAdoption, readSettings } from '../shared/aws/record.ts';
import { settingsFrom } from './decide/clusterSettings.ts';
import type { CustomResourceEvent, Outcome } from './respond.ts';

/**
 * Custom resource that writes the item `settings` of the cluster record, from which running agents read changed
 * settings. The item is not deleted with the stack, because the agents of terminating members need it.
 * @throws Error if the deployment removes a setting that an adoption still needs
 */
export async function handler(event: CustomResourceEvent): Promise<Outcome> {
  const { ResourceProperties: properties, RequestType } = event;
  const outcome = { physicalId: `settings of ${properties.Cluster}` };
  if (RequestType === 'Delete') return outcome;
  const before = await readSettings();
  const settings = settingsFrom(properties, new Date().toISOString(), before);
  const removed = (['adopt', 'legacyNames'] as const).find((name) => before?.[name] && !settings[name]);
  if (removed !== undefined && isUnderWay(await readAdoption()))
    throw new Error(`an adoption is under way and needs the setting ${removed}: complete it, or roll it back first`);
  await putSettings(settings);
  return outcome;
}

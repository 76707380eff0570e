import { describeError } from '../../agent/host/errors.ts';
import { protectTable, putSettings, readItem } from '../aws/record.ts';
import { stackStatus } from '../aws/stacks.ts';
import { settingsFrom } from './decide/clusterSettings.ts';
import type { CustomResourceEvent, Outcome } from './respond.ts';

/**
 * Custom resource that writes the item `settings` of the cluster record, from which running agents read changed
 * settings. The item is not deleted with the stack, because the agents of terminating members need it.
 */
export async function handler(event: CustomResourceEvent): Promise<Outcome> {
  const { ResourceProperties: properties, RequestType } = event;
  const outcome = { physicalId: `settings of ${properties.Cluster}` };
  if (RequestType === 'Delete') return outcome;
  const [before, adoption] = await Promise.all([readItem('settings'), readItem('adoption')]);
  const settings = settingsFrom(properties, new Date().toISOString(), before, adoption !== null);
  const hasLostUsers = settings.users === undefined && before?.users !== undefined;
  // Without the field, the agents change no user. So a rollback, after which auth stays on, locks out no client.
  const withdrawsUsers = hasLostUsers && !(await stackStatus(event.StackId)).includes('ROLLBACK');
  await putSettings(withdrawsUsers ? { ...settings, users: {} } : settings);
  if (RequestType === 'Update')
    await protectAgain().catch((error: Error) => console.warn(`The deployment continues: ${describeError(error)}`));
  return outcome;
}

/** The template lacks the deletion protection that ClusterBootstrap enables, so an update of the table may reset it. */
async function protectAgain(): Promise<void> {
  if ((await readItem('bootstrap'))?.createdAt !== undefined) await protectTable();
}

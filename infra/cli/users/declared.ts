/** Lists the users that the settings declare. */
import { printableJson } from '#model/reports/usersText.ts';
import { readItem } from '../../../tasks/aws/record.ts';
import { table } from '../shared/text.ts';

/** For standard error: scripts read only what is left to accept. */
export async function describeDeclaredUsers(): Promise<string> {
  const settings = await readItem('settings').catch(() => null);
  if (settings === null) return 'Users in the settings: not known';
  const rows = Object.entries(settings.users ?? {}).map(([name, rights]) => [name, printableJson(rights)]);
  return rows.length === 0 ? 'Users in the settings: none' : ['Users in the settings', ...table(rows)].join('\n');
}

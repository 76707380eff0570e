/** Writes commands for the cluster of the page. The server and the browser share this file. Pure. */
import { shellWords } from '../../cli/shared/text.ts';
import type { UpkeepView } from './views.ts';

export type Located = Pick<UpkeepView, 'locationOptions'>;

/** Returns a command for this cluster. It works in a clone and with the installed package, which has no scripts. */
export function formatCommand(command: string, { locationOptions = '' }: Located, ...options: string[]): string {
  return ['npx etcd-appliance', command, locationOptions, shellWords(options)].filter(Boolean).join(' ');
}

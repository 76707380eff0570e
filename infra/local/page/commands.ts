/** Writes commands for the cluster of the page. The server and the browser share this file. Pure. */
import { shellWords } from '../../cli/shared/text.ts';
import type { UpkeepView } from './views.ts';

export type Located = Pick<UpkeepView, 'locationOptions'>;

/** Returns a command for this cluster. It works in a clone and with the installed package, which has no scripts. */
export function formatCommand(command: string, { locationOptions = '' }: Located, ...options: string[]): string {
  return ['npx etcd-appliance', command, locationOptions, shellWords(options)].filter(Boolean).join(' ');
}

/** The commands that agents and tasks advise. An adoption names its command without the program. */
const advised = /(?:npx )?etcd-appliance (status|backup|recover|top|users)\b|(?<=[Rr]un ')(adopt)(?=[ '])/g;

/** Adds the cluster to the commands in all texts of a report. Agents and tasks cannot know its data folder. */
export function addressAdvice<Report>(report: Report, cluster: Located): Report {
  const address = (text: string): string =>
    text.replace(advised, (_, command?: string, adopt?: string) => formatCommand(command ?? adopt ?? '', cluster));
  return JSON.parse(JSON.stringify(report), (_, value) => (typeof value === 'string' ? address(value) : value));
}

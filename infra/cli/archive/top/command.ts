/** `etcd-appliance top`: shows which prefixes and clients fill the database. */

import { Readable } from 'node:stream';
import { printableJson } from '#model/reports/usersText.ts';
import { clusterUsage, locationOf } from '../../shared/clusterLocation.ts';
import { outcomeText } from '../../shared/form.ts';
import { type Invocation, printing, say } from '../../shared/invocation.ts';
import { commandLine, refusal, valuesOf } from '../../shared/options.ts';
import { checkWritable, save } from '../../shared/outputFile.ts';
import {
  archiveOptions,
  chooseExitCode,
  fitPeriod,
  readKey,
  readPeriod,
  type Session,
  withArchive,
} from '../session.ts';
import { drawPage } from './page.ts';
import { readSize, readTraffic, type TrafficReport } from './reports.ts';
import {
  largestPrefixText,
  type Section,
  sectionText,
  sizeJson,
  sizeSection,
  trafficJson,
  trafficSection,
} from './tables.ts';

const usage = `Usage: ${commandLine('top')} [options]

Shows writes, deletions and bytes by key prefix and by client. Reads only the archive, which has no reads of clients.

  --from TIME       such as 2026-12-17T14:02:10Z or '6h ago'       (an hour before --to)
  --to TIME         end of the period                              (now)
  --since, --until  the same as --from and --to
  --size            shows instead what the newest backup holds
  --prefix PREFIX   only the keys that begin with it, in more detail
  --hex             the prefix is in hex, for bytes that cannot be typed
  --html FILE       also draws the writes and the size over time

${clusterUsage}
`;

const options = {
  ...archiveOptions,
  size: { type: 'boolean' },
  prefix: { type: 'string' },
  html: { type: 'string' },
} as const;

export function parse(args: readonly string[]): Invocation {
  const values = valuesOf(commandLine('top'), args, options);
  if (values.help) return printing(usage);
  const { html } = values;
  if (html === '') throw refusal('--html is empty; set it to a file');
  if (values.size && html === undefined && (values.from ?? values.to) !== undefined)
    throw refusal('--size reads the newest backup: omit --from and --to, or add --html FILE for the size over time');
  const location = locationOf(values);
  const asked = readPeriod(values, 1);
  const prefix = readKey('--prefix', values.prefix ?? '', values.hex);

  async function readPeriodTraffic(session: Session): Promise<TrafficReport> {
    return readTraffic(session, {
      period: await fitPeriod(session, asked, values.json),
      prefix,
      withLevels: html !== undefined,
      reportLargest: (row, untilMs) => session.reportEarly(largestPrefixText(row, untilMs)),
    });
  }

  async function printTop(session: Session): Promise<number> {
    if (html) checkWritable(html);
    const size = values.size ? await readSize(session, prefix) : null;
    const traffic = size === null || html ? await readPeriodTraffic(session) : null;
    const sections = [traffic && trafficSection(traffic), size && sizeSection(size)].filter((one) => one !== null);
    const json = size ? sizeJson(size) : traffic && trafficJson(traffic);
    session.write(values.json ? `${printableJson(json, 2)}\n` : sectionsText(sections));
    if (html && traffic) {
      await save(Readable.from([drawPage(session.cluster, traffic, sections)]), html);
      say(`The charts are in ${html}`);
    }
    session.write(resultText(sections, values.json));
    return chooseExitCode(traffic?.notes ?? []);
  }
  return { run: () => withArchive(location, printTop) };
}

const sectionsText = (sections: readonly Section[]): string => `\n${sections.map(sectionText).join('\n')}`;

function resultText(sections: readonly Section[], json: boolean | undefined): string {
  return json ? '' : outcomeText({ result: sections.at(-1)?.result ?? '' });
}

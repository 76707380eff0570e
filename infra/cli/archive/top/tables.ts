/** Formats the reports of `top` as tables, for the terminal and the page, and as JSON. Pure. */
import { quote } from '#model/reports/usersText.ts';
import { commandLine } from '../../shared/options.ts';
import { countText, table } from '../../shared/text.ts';
import {
  beginningLines,
  clientText,
  isoText,
  jsonBytes,
  noteJson,
  noteText,
  periodJson,
  periodText,
  sizeText,
  timeText,
} from '../text.ts';
import type { Row } from './prefixes.ts';
import { endedLeases, type SizeReport, type TrafficReport } from './reports.ts';
import type { Size, Traffic } from './sums.ts';

export interface Section {
  readonly title: string;
  /** The first row of each table has the headings. */
  readonly tables: readonly (readonly (readonly string[])[])[];
  readonly remarks: readonly string[];
  /** The last line. */
  readonly result: string;
}

export function prefixLabel({ prefix, covers }: Row<unknown>): string {
  return `${prefix && quote(prefix)}${{ key: '', prefix: '*', rest: '* (others)' }[covers]}`;
}

export const clientLabel = (client: string) => (client === endedLeases ? '(ended leases)' : clientText(client));
const numberText = (count: number) => count.toLocaleString('en-US');
const rankClients = ({ clients }: Traffic) => [...clients].sort(([, one], [, other]) => other - one);

function clientsText(sum: Traffic): string {
  const names = rankClients(sum).map(([client]) => clientLabel(client));
  return names.slice(0, 3).join(', ') + (names.length > 3 ? ` and ${names.length - 3} more` : '');
}

export function largestPrefixText(row: Row<Traffic>, untilMs: number): string {
  const { bytes, attemptedBytes } = row.sum.counts;
  const size = sizeText(bytes + attemptedBytes);
  return `until ${timeText(untilMs)}, most bytes went to ${prefixLabel(row)} (${size}), from ${clientsText(row.sum)}.`;
}

export function trafficSection({ period, total, prefixes, clients, notes }: TrafficReport): Section {
  const columns = ({ counts }: Traffic) => ({
    writes: numberText(counts.writes),
    bytes: sizeText(counts.bytes),
    deletions: numberText(counts.deletions),
    growth: `${['-', '', '+'][Math.sign(counts.growth) + 1]}${sizeText(Math.abs(counts.growth))}`,
    ...(total.counts.failed > 0 && { failed: numberText(counts.failed) }),
    ...(total.counts.attempted > 0 && {
      attempted: `${numberText(counts.attempted)} (${sizeText(counts.attemptedBytes)})`,
    }),
  });
  const headings = Object.keys(columns(total));
  const cells = (sum: Traffic) => Object.values(columns(sum));
  const tables = [
    [
      ['prefix', ...headings, 'clients'],
      ...prefixes.map((row) => [prefixLabel(row), ...cells(row.sum), clientsText(row.sum)]),
      ['(all)', ...cells(total), ''],
    ],
    [['client', ...headings], ...clients.map(([client, sum]) => [clientLabel(client), ...cells(sum)])],
  ];
  const remarks = [
    ...beginningLines(period),
    ...notes.map(noteText),
    total.counts.attempted > 0 &&
      'attempted: the outcome is unknown, as always with the v2 API. Both branches of a transaction count.',
    total.counts.failed > 0 && 'failed: etcd refused the request, or its comparison failed.',
    total.clients.has('') && '(no name): plain HTTP, the JSON gateway, the v2 API, or a certificate without a name.',
    'Reads are not in the WAL.',
  ].filter((remark) => remark !== false);
  const [largest] = prefixes;
  if (clients.length === 0 || largest === undefined)
    return { title: `The archive has no writes ${periodText(period)}`, tables: [], remarks, result: 'Found no write.' };
  const { writes, deletions } = total.counts;
  const result = `Found ${countText(writes, 'write')} and ${countText(deletions, 'deletion')}. The busiest prefix is ${prefixLabel(largest)}, from ${clientsText(largest.sum)}.`;
  return { title: `Writes ${periodText(period)}`, tables, remarks, result };
}

export function sizeSection({ atMs, revision, fileBytes, total, prefixes }: SizeReport): Section {
  const cells = ({ keys, bytes, bytesWithHistory }: Size) => [
    numberText(keys),
    sizeText(bytes),
    sizeText(bytesWithHistory),
  ];
  return {
    title: `Keys in the backup of ${timeText(atMs)}, at revision ${revision}`,
    tables: [
      [
        ['prefix', 'keys', 'bytes', 'with history'],
        ...prefixes.map((row) => [prefixLabel(row), ...cells(row.sum)]),
        ['(all)', ...cells(total)],
      ],
    ],
    remarks: [
      `At that time, the database had ${sizeText(fileBytes)}, with free pages and etcd's own data. A compaction drops the history.`,
      `Later writes and keys of the v2 API are not counted. For today's sizes, first run '${commandLine('backup')}'.`,
    ],
    result: `Found ${countText(total.keys, 'key')} with ${sizeText(total.bytes)} in the newest backup.`,
  };
}

export function sectionText({ title, tables, remarks }: Section): string {
  return `${[[title], ...tables.map(table), remarks].map((lines) => lines.join('\n')).join('\n\n')}\n`;
}

const prefixJson = ({ prefix, covers }: Row<unknown>) => ({ ...jsonBytes('prefix', prefix), covers });

function clientJson(client: string): object {
  if (client === endedLeases) return { client: null, endedLeases: true };
  return client === '' ? { client: null } : jsonBytes('client', client);
}

export function trafficJson({ period, total, prefixes, clients, notes }: TrafficReport): object {
  const clientsJson = (sum: Traffic) => rankClients(sum).map(([client, count]) => ({ ...clientJson(client), count }));
  return {
    ...periodJson(period),
    total: total.counts,
    prefixes: prefixes.map((row) => ({ ...prefixJson(row), ...row.sum.counts, clients: clientsJson(row.sum) })),
    clients: clients.map(([client, { counts }]) => ({ ...clientJson(client), ...counts })),
    notes: notes.map(noteJson),
  };
}

export function sizeJson({ atMs, prefixes, ...others }: SizeReport): object {
  return { at: isoText(atMs), ...others, prefixes: prefixes.map((row) => ({ ...prefixJson(row), ...row.sum })) };
}

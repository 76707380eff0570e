/** Draws the reports of `top` as one HTML file without scripts. Pure. */

import type { Period } from '../../../../tasks/recovery/history/log.ts';
import { durationText, escapeMarkup } from '../../shared/text.ts';
import { noteText, sizeText, timeText } from '../text.ts';
import type { TrafficReport } from './reports.ts';
import { slots } from './sums.ts';
import { clientLabel, prefixLabel, type Section } from './tables.ts';

type Line = readonly [label: string, series: Float64Array];

const colors = ['#0072b2', '#e69f00', '#009e73', '#cc79a7', '#56b4e9', '#d55e00', '#8061c2', '#999999'];
const plot = { left: 80, top: 10, width: 900, height: 170 };

const style = `
:root { color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif }
body { max-width: 1000px; margin: 2rem auto; padding: 0 1rem }
h2 { font-size: 1.1rem; margin: 2rem 0 .5rem }
svg text { fill: currentColor; font-size: 12px }
ul { display: flex; flex-wrap: wrap; gap: 0 1.2rem; list-style: none; margin: 0; padding: 0 0 0 8% }
table { border-collapse: collapse; margin-bottom: 1.5rem; width: 100% }
th, td { border-bottom: 1px solid #8884; padding: .2rem .6rem; text-align: right }
tr > :first-child, li { text-align: left; overflow-wrap: anywhere; white-space: pre-wrap }
p { margin: .2rem 0 }`;

export function drawPage(cluster: string, report: TrafficReport, sections: readonly Section[]): string {
  const { period, prefixes, clients, levels, notes, total } = report;
  const slotMs = (period.toMs - period.fromMs) / slots;
  const written = `Bytes written${total.counts.attempted > 0 ? ' or attempted' : ''} per ${slotMs < 600_000 ? `${Number((slotMs / 1_000).toPrecision(3))} s` : durationText(slotMs)}`;
  const unknown = notes.filter(({ kind }) => kind !== 'untimed');
  const isKnown = (slot: number) =>
    !unknown.some(
      ({ fromMs, toMs }) => fromMs <= convertSlotToMs(period, slot) && toMs >= convertSlotToMs(period, slot + 1),
    );
  const title = escapeMarkup(`Who writes to the cluster ${cluster}`);
  return `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${title}</title><style>${style}</style><h1>${title}</h1>
<p>Times are UTC.${notes.length === 0 ? '' : ' Grey periods are missing or uncertain: see the remarks below the tables.'}</p>
${drawChart(
  `${written}, by prefix`,
  prefixes.map((row) => [prefixLabel(row), row.sum.series]),
  report,
)}
${drawChart(
  `${written}, by client`,
  clients.map(([client, { series }]) => [clientLabel(client), series]),
  report,
)}
${drawChart(
  'Size of the keys and values without their history, by prefix',
  levels.map((row) => [prefixLabel(row), row.sum.series.map((bytes, slot) => (isKnown(slot) ? bytes : 0))]),
  report,
)}
${sections.map(sectionHtml).join('\n')}
</html>
`;
}

const convertSlotToMs = ({ fromMs, toMs }: Period, slot: number) => fromMs + ((toMs - fromMs) * slot) / slots;

function stackLines(lines: readonly Line[]): Float64Array {
  return new Float64Array(slots).map((_, slot) => lines.reduce((sum, [, series]) => sum + (series[slot] ?? 0), 0));
}

function drawChart(title: string, given: readonly Line[], { period, notes }: TrafficReport): string {
  const all = given.filter(([, series]) => series.some((bytes) => bytes > 0));
  const named = colors.length - 1;
  const lines: readonly Line[] =
    all.length > colors.length ? [...all.slice(0, named), ['(others)', stackLines(all.slice(named))]] : all;
  const highest = 2 ** Math.ceil(Math.log2(Math.max(4, ...stackLines(lines))));
  const x = (atMs: number) =>
    plot.left + plot.width * Math.max(0, Math.min(1, (atMs - period.fromMs) / (period.toMs - period.fromMs)));
  const y = (bytes: number) => plot.top + plot.height * (1 - bytes / highest);
  const drawBox = ({ fromMs, toMs }: Period, low: number, high: number, fill: string, text: string) =>
    `<rect x="${x(fromMs)}" y="${y(high)}" width="${Math.max(1, x(toMs) - x(fromMs) - 1)}" height="${y(low) - y(high)}" fill="${fill}"><title>${escapeMarkup(text)}</title></rect>`;
  const bars = lines.flatMap(([label, series], at) =>
    [...stackLines(lines.slice(0, at))].map((low, slot) => {
      const bytes = series[slot] ?? 0;
      const fromMs = convertSlotToMs(period, slot);
      const toMs = convertSlotToMs(period, slot + 1);
      const text = `${label}: ${sizeText(bytes)} at ${timeText(fromMs)}`;
      return bytes > 0 ? drawBox({ fromMs, toMs }, low, low + bytes, colors[at] ?? '', text) : '';
    }),
  );
  const axes = [0, 0.25, 0.5, 0.75, 1].map((part) => {
    const bytes = part * highest;
    const atMs = convertSlotToMs(period, part * slots);
    return `<path d="M${plot.left} ${y(bytes)}h${plot.width}" stroke="#8884"/>
<text x="${plot.left - 8}" y="${y(bytes) + 4}" text-anchor="end">${sizeText(bytes)}</text>
<text x="${x(atMs)}" y="${y(0) + 20}" text-anchor="${['start', 'end'][part] ?? 'middle'}">${timeText(atMs).slice(5, -1).replace('T', ' ')}</text>`;
  });
  const bands = notes.map((note) => drawBox(note, 0, highest, '#8883', noteText(note)));
  const legend = lines.map(
    ([label], at) => `<li><span style="color: ${colors[at]}">■</span> ${escapeMarkup(label)}</li>`,
  );
  return `<h2>${title}</h2><svg viewBox="0 0 1000 210" role="img" aria-label="${title}">${[...bands, ...axes, ...bars].join('')}</svg><ul>${legend.join('')}</ul>`;
}

function sectionHtml({ title, tables, remarks }: Section): string {
  const wrapEach = (tag: string, texts: readonly string[]) =>
    texts.map((text) => `<${tag}>${escapeMarkup(text)}</${tag}>`).join('');
  const row = (cells: readonly string[], at: number) => `<tr>${wrapEach(at === 0 ? 'th' : 'td', cells)}</tr>\n`;
  return (
    wrapEach('h2', [title]) +
    tables.map((rows) => `<table>${rows.map(row).join('')}</table>`).join('') +
    wrapEach('p', remarks)
  );
}

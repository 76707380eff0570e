/** The report of a rehearsal: one HTML file without scripts or external resources. Pure. */
import type { UpgradePlan } from '../../../../tasks/upgrade/tasks.ts';
import { durationText } from '../../../cli/shared/text.ts';
import type { LoadRecord } from '../load.ts';
import type { Rehearsal, Summary } from '../summary.ts';
import { explainFailedWrites, headlineOf } from '../summaryText.ts';
import { availabilityChart, type Band } from './availability.ts';
import { html, Markup } from './html.ts';
import { style } from './style.ts';
import { hopTable, ms } from './tables.ts';

export function reportPage(rehearsal: Rehearsal, summary: Summary): string {
  const { upgraded, options } = rehearsal;
  const title = `Rehearsal: ${options.from} to ${options.to}`;
  const { hops } = summary;
  const explanation = explainFailedWrites(summary).join(' ');
  const bands = hops.map(({ hop, ...figures }, index) => ({
    ...figures,
    label: `→ ${hop.to}`,
    title: `Hop ${index + 1}, ${hop.from} to ${hop.to}`,
  }));
  return pageOf(
    title,
    html`<h1>${title}, ${options.members} ${options.members === 1 ? 'member' : 'members'}</h1>
<p class="quiet">${`${rehearsal.at.slice(0, 16).replace('T', ' ')} UTC`}, ${strategies[options.strategy]}, a write every ${options.everyMs} ms</p>
<p class="verdict ${summary.succeeded ? 'good' : 'bad'}">${headlineOf(summary)}</p>
${tiles(summary, `for ${hops.length} ${hops.length === 1 ? 'hop' : 'hops'}`)}
${explanation === '' ? null : html`<p>${explanation}</p>`}
${availability(upgraded.clients.record, bands, options.everyMs, 'hops')}
<section id="hops"><h2>Hops</h2>
<p class="quiet">The goal for the longest gap is 250 ms, and 2 s for hops that start from 3.0 or older, where a leader that stops does not transfer its leadership.</p>
${hopTable(summary)}</section>
<section id="plan"><h2>The plan</h2>${plan(upgraded.report.plan)}</section>
<section id="method"><h2>How this was measured</h2>${method(rehearsal, summary)}</section>`,
  );
}

export function pageOf(title: string, content: Markup): string {
  return html`<!doctype html>
<html lang="en">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<meta http-equiv="content-security-policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${title}</title><style>${new Markup(style)}</style></head>
<body><main>
${content}
</main></body></html>
`.text;
}

/** @param parts what the bands are */
export function availability(record: LoadRecord, bands: readonly Band[], everyMs: number, parts: string): Markup {
  return html`<section id="availability"><h2>Availability</h2>
<p class="quiet">Writes in every 100 ms, from the first to the last; the numbered bands are the ${parts}.</p>
<figcaption><span class="key acknowledged"></span>acknowledged <span class="key failed"></span>failed, by when they were offered</figcaption>
<figure class="scroll">${availabilityChart(record, bands, everyMs)}</figure></section>`;
}

const strategies = { inPlace: 'in place', replace: 'with every instance replaced' } as const;

/** @param took the text below the duration */
export function tiles(
  {
    whole,
    lost,
    acknowledged,
    tookMs,
    cut,
  }: Pick<Summary, 'whole' | 'lost' | 'acknowledged' | 'tookMs'> & { readonly cut?: number },
  took: string,
): Markup {
  const tile = (value: string, what: string) => html`<div class="tile"><b>${value}</b><span>${what}</span></div>`;
  return html`<div class="tiles">
${tile(lost === null ? 'unknown' : String(lost), `of ${acknowledged} acknowledged writes lost`)}
${tile(String(whole.failed), `of ${whole.offered} writes failed, none retried${cut ? `; ${cut} were in flight on a terminated connection` : ''}`)}
${tile(ms(whole.longestGapMs), 'longest time without an acknowledged write')}
${tile(durationText(tookMs), took)}
</div>`;
}

function plan(planned: UpgradePlan | null): Markup {
  if (planned === null) return html`<p>There is no plan.</p>`;
  const { steps, hops, releases } = planned;
  const gates = hops.flatMap(({ from, to, gates }) => gates.map((gate) => ({ ...gate, way: `${from} → ${to}` })));
  return html`<ol>${steps.map((step) => html`<li>${step}</li>`)}</ol>
<p class="quiet">Releases: ${releases.map(({ version }) => version).join(', ')}</p>
${
  gates.length === 0
    ? null
    : html`<details><summary>Requirements of each hop</summary><ul>${gates.map(({ way, gate, state, reason, source }) => html`<li>${way}: <code>${gate}</code> (${state}), ${reason} <span class="quiet">[${source}]</span></li>`)}</ul></details>`
}`;
}

function method({ upgraded, options }: Rehearsal, { transitionsPerStep, eventsPerStep }: Summary): Markup {
  const [before, after] = upgraded.loadAverage;
  const { transitions, events } = upgraded.history;
  return html`<ul>
<li>Open loop: a write starts every ${options.everyMs} ms, independent of earlier ones, without retries. The writes go in turn to the members in DNS (time to live 1 s). A write fails after 5 s.</li>
<li>The writes use the v2 API up to 3.3 and v3 from 3.4 on. Every acknowledged write is read back from every member at the end. If the upgrade deletes the v2 keys, they are read when the clients switch to v3.</li>
<li>A gap counts for every hop that it overlaps. The members share the disk and the cores of one machine: figures on EC2 differ, and the gaps here are a pessimistic estimate.</li>
<li>Step Functions: ${transitions} transitions and ${events} history events in total, ${transitionsPerStep.toFixed(1)} and ${eventsPerStep.toFixed(1)} for each member’s step.</li>
<li>Load average of the machine over one minute: ${before.toFixed(1)} before the upgrade, ${after.toFixed(1)} after it.</li>
</ul>`;
}

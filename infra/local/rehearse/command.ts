/** `etcd-appliance rehearse`: runs a whole upgrade or adoption on this machine under load and writes a report. */
import { writeFileSync } from 'node:fs';
import { exitAtOnceAfter, onInterruption } from '../../cli/shared/exit.ts';
import { type Screen, screenOn } from '../../cli/shared/screen.ts';
import { adoptionFindings, adoptUnderLoad } from './adoption.ts';
import { openCluster, type RehearsalCluster } from './cluster.ts';
import { parseRehearseOptions, type RehearseOptions, usage } from './options.ts';
import { upgradeUnderLoad } from './rehearsal.ts';
import { adoptionPage } from './report/adoptionPage.ts';
import { reportPage } from './report/page.ts';
import { chooseReportFile } from './reportFile.ts';
import { type Rehearsal, summaryOf } from './summary.ts';
import { findingsText, upgradeFindings } from './summaryText.ts';

async function main(): Promise<number> {
  const options = parseRehearseOptions(process.argv.slice(2));
  if (options === null) {
    process.stdout.write(usage);
    return 0;
  }
  const file = chooseReportFile(options);
  const closing: (() => Promise<void>)[] = [];
  // A closed terminal must not stop this process before it has cleaned up.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  try {
    return await Promise.race([
      rehearse(options, file, (close) => closing.push(close)),
      new Promise(onInterruption).then(() => 130),
    ]);
  } finally {
    for (const close of closing.reverse()) await close();
  }
}

async function rehearse(
  options: RehearseOptions,
  file: string,
  opened: (close: () => Promise<void>) => void,
): Promise<number> {
  const { from, to, members, everyMs, keep } = options;
  const screen = screenOn(process.stdout);
  const at = new Date().toISOString();
  const operation = options.adopt ? 'adopting them' : `upgrading to ${to}`;
  screen.say(
    `Creating ${members} member${members === 1 ? '' : 's'} with etcd ${from}, then ${operation} with a write every ${everyMs} ms`,
  );
  const cluster = await openCluster(options, (line) => screen.say(`         ${line}`), opened);
  const {
    page,
    findings,
    succeeded,
    wayLines = [],
  } = await (options.adopt ? adoption : upgrade)(cluster, options, screen, at);
  screen.end();
  if (keep) screen.say(`The cluster is kept. To start it again: npx etcd-appliance start --data ${cluster.folder}`);
  writeFileSync(file, page);
  const remark =
    wayLines.length > 0 && !keep ? ['These commands need the cluster. Rehearse with --keep to try them.'] : [];
  const figures = [...findings.figures, ...wayLines, ...remark];
  process.stdout.write(findingsText({ ...findings, figures }, file, screen.isTerminal));
  return succeeded ? 0 : 1;
}

async function upgrade(cluster: RehearsalCluster, options: RehearseOptions, screen: Screen, at: string) {
  const rehearsal: Rehearsal = { at, options, upgraded: await upgradeUnderLoad(cluster, options, screen) };
  const summary = summaryOf(rehearsal);
  return {
    page: reportPage(rehearsal, summary),
    findings: upgradeFindings(summary),
    succeeded: summary.succeeded,
    wayLines: rehearsal.upgraded.wayLines,
  };
}

async function adoption(cluster: RehearsalCluster, options: RehearseOptions, screen: Screen, at: string) {
  const adopted = await adoptUnderLoad(cluster, options, screen);
  return {
    page: adoptionPage(at, options, adopted),
    findings: adoptionFindings(adopted),
    succeeded: adopted.succeeded,
    wayLines: adopted.wayLines,
  };
}

exitAtOnceAfter(main());

/** `npm run test:left`: says what a whole run has still to do. */
import { filesOf } from '../suites.ts';
import { installAllReleases } from './prepare.ts';
import { readResults } from './results.ts';
import { planShards } from './shards.ts';
import { describeProgress, listLeft } from './wholeRun.ts';

const usage = `Usage: npm run test:left -- [OPTION]

Lists the slow and long files that have not passed since the previous release, and exits with 1 if there are any.

  --shards       prints the values of --shard for a whole run instead, as JSON
  --prepare      builds or downloads every release of etcd that the tests need`;

function printLeft(): void {
  const files = filesOf('recorded');
  const results = readResults();
  const left = listLeft(files);
  for (const file of left) {
    const last = results.get(file)?.last;
    if (last === undefined) console.log(`not run  ${file}`);
    else console.log(`${(last.outcome === 'passed' ? 'stale' : last.outcome).padEnd(7)}  ${file}  at ${last.commit}`);
  }
  console.log(describeProgress(files));
  process.exitCode = left.length > 0 ? 1 : 0;
}

function printShards(): void {
  const shards = planShards(filesOf('whole'));
  console.log(JSON.stringify(shards.map((_, index) => `${index + 1}/${shards.length}`)));
}

const given = process.argv.slice(2).join(' ');
if (given === '') printLeft();
else if (given === '--shards') printShards();
else if (given === '--prepare') await installAllReleases();
else if (given === '--help' || given === '-h') console.log(usage);
else {
  console.error(`${given} is not an option.\n\n${usage}`);
  process.exitCode = 2;
}

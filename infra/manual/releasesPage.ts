/** The generated text of docs/supported-releases.md and docs/old-etcd.md, from the tables of etcd's minors and hops. */
import { type ClientEffect, clientEffects } from '#model/versions/clientEffects.ts';
import { getHopFacts, type HopFacts } from '#model/versions/hops.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { type Platform, platforms } from '#model/versions/platforms.ts';
import { isVerifiable, judgePublishedSums } from '#model/versions/releases.ts';
import { compareVersions, type Minor, minors } from '#model/versions/versions.ts';
import manifest from '../../package.json' with { type: 'json' };
import { defaultEtcdVersion } from '../cdk/settings/settingsSchema.ts';
import { formatSentence, formatTable, joinParagraphs } from './markdown.ts';

/** The manual describes this release and later ones. docs/old-etcd.md has the earlier ones, and the v2 API. */
const firstCurrent = '3.5.0';

const isOld = (minor: Minor) => compareVersions(`${minor}.0`, firstCurrent) < 0;

/** Only a cluster that runs an old release can meet such an effect. */
const isOldEffect = ({ ranges }: ClientEffect) => ranges.every(([from]) => compareVersions(from, firstCurrent) <= 0);

const isOldRequirement = (minor: Minor, name: keyof HopFacts) =>
  compareVersions(`${minor}.0`, firstCurrent) <= 0 || name === 'v2ApiOff' || name === 'emptyV2Store';

const introduction = `## Which etcd to run

A new cluster gets etcd ${defaultEtcdVersion}, unless you set \`etcdVersion\`. For production, run the newest patch release of ${minors.at(-2)} or ${minors.at(-1)}: the etcd project maintains its two newest minors. [Maintenance](maintenance.md#what-is-pending) reports when yours falls behind.

The appliance also runs patch releases that are newer than those below, and [every older minor](old-etcd.md) from ${minors[0]} on. A newer minor needs [an update of the appliance](updating.md).`;

const upgrades = `## What each upgrade requires

An upgrade goes through every minor in turn, and meets these requirements by itself. It refuses 3.5.0 to 3.5.2 as a target, because they can corrupt their data.`;

const effects = `## Known effects on clients

The plan of an upgrade warns of these, and does not refuse for them.`;

const oldUpgrades = `## What the old hops require

An upgrade meets these requirements by itself, as it does [those of later hops](supported-releases.md#what-each-upgrade-requires). You only have to act if auth is on before 3.5, or if there are keys of the v2 API before 3.6. It refuses 2.0.0 to 2.0.2 as a target, because they can panic.`;

const oldEffects = `The plan warns of these effects on clients, and of [those that later releases also have](supported-releases.md#known-effects-on-clients):`;

const tools = `## Node, the CDK and Linux

| part | supported |
| --- | --- |
| the construct and the command | Node ${manifest.engines.node.replace('>=', '')} |
| the CDK | \`aws-cdk-lib\` ${manifest.peerDependencies['aws-cdk-lib'].replace('^', '')} and later, and \`cdk-nag\` 2 and 3 |
| deployments, and commands for a cluster on AWS | Linux and macOS, on x64 and arm64 |
| a local cluster, and the tests | Linux on x64 and arm64. [Elsewhere](local.md#macos-and-windows), a dev container or WSL 2 |
| the instances | Amazon Linux 2023, or an [image](maintenance.md#images) that derives from it, on \`x86_64\` and \`arm64\` |

## Ends of support

From six months before one of these days, the daily [check](maintenance.md#what-is-pending) reports it, \`status --verbose\` shows that, and \`cdk synth\` prints a note. An instance runs Node 22 only if its image has that one, or offers no Node 24. \`cdk synth\` cannot know that.`;

const appliance = `Once Lambda refuses the runtime, this release can neither deploy a new cluster nor a [clone](backup-and-restore.md#clone-a-cluster). Running clusters continue. In an emergency, set \`"lambdaRuntime"\` to a runtime that Lambda accepts.

## The appliance itself

Fixes go into the newest release. [Updating the appliance](updating.md) says what a release keeps, and how to get it.`;

/** Returns what each requirement of a hop means for the operator. */
const requirements: Readonly<Record<keyof HopFacts, (value: string | true) => string>> = {
  leastPatch: (release) => `All members first run ${release} or later.`,
  leastPatchWithAuth: (release) => `With auth on, all members first run ${release} or later.`,
  authOff: () => '**Auth must be off.**',
  raftSnapshot: () => 'Each member first takes a raft snapshot.',
  v3Key: () => 'A key of the v3 API is written first.',
  v2ApiOff: () => 'The members first restart without [the v2 API](#the-v2-api), if they serve it.',
  emptyV2Store: () => '**The v2 API must have no keys.**',
  swapOnly: () => 'A new member joins with the old minor, and is then upgraded in place.',
  noWayBack: () => 'A rollback replaces the upgraded instances.',
  downgrade: () => 'It can be downgraded later.',
};

const newestFirst = minors.toReversed();

const uploadColumn = 'needs [an upload](runbook.md#release-unavailable)';

/** The generated part of docs/supported-releases.md. */
export function releasesPage(): string {
  return joinParagraphs(
    introduction,
    formatTable(
      ['minor', 'newest known release', uploadColumn],
      newestFirst.filter((minor) => !isOld(minor)).map(describeMinor),
    ),
    upgrades,
    formatRequirements((minor, name) => !isOldRequirement(minor, name)),
    effects,
    formatEffects(clientEffects.filter((effect) => !isOldEffect(effect))),
    tools,
    formatTable(['platform', 'last day with patches', 'what to do'], Object.values(platforms).map(describePlatform)),
    appliance,
  );
}

/** The generated part of docs/old-etcd.md. */
export function oldReleasesPage(): string {
  return joinParagraphs(
    '## The old releases',
    formatTable(
      ['minor', 'newest known release', uploadColumn, 'API of clients'],
      newestFirst.filter(isOld).map((minor) => [...describeMinor(minor), describeApi(minor)]),
    ),
    oldUpgrades,
    formatRequirements(isOldRequirement),
    oldEffects,
    formatEffects(clientEffects.filter(isOldEffect)),
  );
}

function formatRequirements(isListed: (minor: Minor, name: keyof HopFacts) => boolean): string {
  const names = Object.keys(requirements) as (keyof HopFacts)[];
  const rows = newestFirst.flatMap((minor) =>
    names.filter((name) => isListed(minor, name)).flatMap((name) => describeRequirement(minor, name)),
  );
  return formatTable(['to', 'rule', 'why', 'source'], rows);
}

function formatEffects(listed: readonly ClientEffect[]): string {
  return formatTable(['releases', 'effect', 'source'], listed.map(describeEffect));
}

function describeEffect({ ranges, effect, source }: ClientEffect): readonly string[] {
  const releases = ranges.map(([from, before]) =>
    before === undefined ? `from ${from}` : `${from} until before ${before}`,
  );
  return [releases.join(', '), formatSentence(effect), source];
}

function describePlatform({ name, endsOn, consequence, remedy, source }: Platform): readonly string[] {
  return [name, `[${endsOn}](${source})${consequence === undefined ? '' : `. ${consequence}`}`, remedy];
}

function describeMinor(minor: Minor): readonly string[] {
  const { latestPatch } = getMinorFacts(`${minor}.0`);
  return [minor, latestPatch, describeUpload(latestPatch)];
}

function describeApi(minor: Minor): string {
  const { dataApi, v2ByDefault, enableV2 } = getMinorFacts(`${minor}.0`);
  const v2 = v2ByDefault ? ' and v2' : enableV2 ? ', and v2 if the cluster began before 3.4 or was adopted' : '';
  return dataApi === 'v2' ? 'v2' : `v3${v2}`;
}

function describeUpload(release: string): string {
  if (isVerifiable(release, 'amd64')) return 'no';
  return judgePublishedSums(release) === 'no' ? 'yes' : 'if GitHub lacks its `SHA256SUMS`';
}

function describeRequirement(minor: Minor, name: keyof HopFacts): readonly (readonly string[])[] {
  const fact = getHopFacts(minor)[name];
  return fact === undefined ? [] : [[minor, requirements[name](fact.value), formatSentence(fact.reason), fact.source]];
}

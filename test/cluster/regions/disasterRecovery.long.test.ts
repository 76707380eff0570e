/** Follows docs/disaster-recovery.md: the home region is lost, a clone takes over, and the region returns. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AutoScalingClient, UpdateAutoScalingGroupCommand } from '@aws-sdk/client-auto-scaling';
import { expect, test } from '@jest/globals';
import { lastingNames } from '#model/dns/endpointNames.ts';
import { findNewestBackup, followLog, parsePartKeys } from '../../../tasks/recovery/decide/archivedState.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { sectionOf, textOf } from '../../pages.ts';
import { archived, archiveKeys, etcd, writeAll } from '../support/archive.ts';
import { createdCluster, eventually, sdkOptions, statusOf, type TestCluster, testRegions } from '../support/cluster.ts';
import { type Finished, startCommand } from '../support/commands.ts';
import { etcdctlAs } from '../support/etcdctl.ts';
import { pause } from '../support/instanceFaults.ts';
import { assemblyOf, lastOfTwoZero } from '../support/olderSources.ts';
import { cutFromAws } from '../support/partitions.ts';
import {
  bootstrapClone,
  common,
  createZone,
  domain,
  expectSuccess,
  hostedZone,
  cloneRegion as third,
} from './clones.ts';

const [home, second] = testRegions;
const watched = { outsideAlarmTopicArn: 'arn:aws:sns:us-east-1:123456789012:pager' };
const page =
  textOf('docs/disaster-recovery.md').replace(/.*^(?=## Recover a lost region$)/ms, '') +
  sectionOf(textOf('docs/regions.md'), 'Deploy a clone from the archive');

/** Returns the rest of the page's line of code with this beginning. */
function findInPage(beginning: string): string {
  const [, rest] = new RegExp(`^ +${beginning}(.*)$`, 'm').exec(page) ?? [];
  if (rest === undefined) throw new Error(`the page has no line with ${beginning}`);
  return rest.trim();
}

/** Runs a command for the cluster in a region. Its files are in the folder of the source. */
function runIn({ localAws, folder }: TestCluster, region: string, line: string): Promise<Finished> {
  const env = {
    PATH: process.env.PATH,
    HOME: folder,
    AWS_ENDPOINT_URL: localAws.endpoint,
    AWS_ACCESS_KEY_ID: localAws.credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: localAws.credentials.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_REGION: region,
    ETCD_APPLIANCE_STACK: 'etcd-etcd',
  };
  const main = join(import.meta.dirname, '../../../infra/cli/main.ts');
  return startCommand(process.execPath, [main, ...line.split(' ').map((word) => word.replaceAll('"', ''))], {
    cwd: folder,
    env,
  }).ended;
}

/** Returns an etcdctl with the client's current files, for the member that a name points to. */
function connectClient(
  { localAws, folder }: TestCluster,
  address = localAws.services.dns.addressesOf(domain)[0] ?? '',
) {
  const read = (name: string) => readFileSync(join(folder, 'shop', name), 'utf8');
  return etcdctlAs(address, { certificate: read('shop.crt'), key: read('shop.key'), authorities: read('ca.crt') });
}

async function countKeys(source: TestCluster, folder: string): Promise<number> {
  const keys = await (await connectClient(source))('get', '', '--prefix', '--keys-only');
  return keys.split('\n').filter((key) => key.includes(`${folder}/`)).length;
}

/** Returns the settings in the page's line that begins with this one. */
function readSettingsInPage({ localAws }: TestCluster, first: string, copyRegion: string): object {
  const line = `"${first}": ${findInPage(`"${first}":`)}`;
  return JSON.parse(
    `{${line.replace('CLUSTER-ACCOUNT-COPYREGION', `etcd-${localAws.context.account}-${copyRegion}`)}}`,
  );
}

async function deployClone(source: TestCluster, region: string, ofClone: object): Promise<void> {
  expect(await bootstrapClone(source, region, ofClone)).toMatch(/has the writes of its source up to/);
}

/** Waits until the names are spread over the three members of the clone. Returns their addresses. */
async function awaitNames({ localAws }: TestCluster): Promise<readonly string[]> {
  const { instances, services } = await localAws.region(third);
  return eventually(
    'the names of the clone',
    async () => {
      const addresses = (await instances()).map(({ address }) => address).sort();
      const [all = [], ...endpoints] = lastingNames(domain).map(services.dns.addressesOf);
      expect([addresses.length, all.toSorted(), endpoints.flat().sort()]).toEqual([3, addresses, addresses]);
      return addresses;
    },
    60_000,
  );
}

/** Checks each later change of the zone. Returns the growing list of names that disappeared, appeared or left the clone. */
function watchNames({ localAws }: TestCluster, oldTargets: readonly string[]): readonly string[] {
  const { zones } = localAws.services.route53;
  const listNames = () =>
    zones
      .get(hostedZone.id)
      .recordSets.map(({ Name, Type }) => `${Name} ${Type}`)
      .join();
  const before = listNames();
  const wrong: string[] = [];
  const isOld = (value = '') => oldTargets.some((target) => value === target || value.includes(` ${target}.`));
  function check(): void {
    if (listNames() !== before) wrong.push(`the names are ${listNames()}`);
    for (const { Name, ResourceRecords = [] } of zones.get(hostedZone.id).recordSets)
      if (ResourceRecords.some(({ Value }) => isOld(Value))) wrong.push(`${Name} points to the old cluster`);
  }
  const { replace } = zones;
  zones.replace = (zone) => {
    replace(zone);
    check();
  };
  check();
  return wrong;
}

/** Writes until a restore needs this many parts of the log, which it reads at the same time. */
async function writeParts(source: TestCluster, count: number): Promise<void> {
  await eventually(
    `${count} parts`,
    async () => {
      await writeAll(source, 'filler', 1);
      const keys = archiveKeys(source);
      const backup = findNewestBackup(keys, null);
      return backup && followLog(backup, parsePartKeys(keys), null).parts.length >= count;
    },
    120_000,
  );
}

/** Returns the keys in the file of the page's command `restore`. */
function readSavedKeys({ folder }: TestCluster): readonly string[] {
  const { kvs } = JSON.parse(readFileSync(join(folder, 'old.json'), 'utf8')) as { kvs: readonly { key: string }[] };
  return kvs.map(({ key }) => Buffer.from(key, 'base64').toString());
}

async function switchOff({ localAws, outputs }: TestCluster, region: string): Promise<void> {
  const client = new AutoScalingClient(sdkOptions(localAws, region));
  const off = { AutoScalingGroupName: outputs.GroupName, MinSize: 0, DesiredCapacity: 0 };
  await client.send(new UpdateAutoScalingGroupCommand(off)).finally(() => client.destroy());
  const { instances } = await localAws.region(region);
  await eventually(`no instance in ${region}`, async () => (await instances()).length === 0, 90_000);
}

test.each([
  { which: 'this release', members: 3, copyRegion: third, commit: null },
  { which: 'the previous release', members: 3, copyRegion: third, commit: lastOfTwoZero },
  { which: 'two regions', members: [2, 1], copyRegion: second, commit: null },
] as const)(
  'a clone keeps the names of a source of $which',
  async ({ members, copyRegion, commit }) => {
    const settings = { ...common, copyRegion };
    const options = { members, etcd, tls: true, settings, opened: createZone };
    const source = await createdCluster({
      ...options,
      ...(commit && { assembly: assemblyOf(commit, { ...settings, members }) }),
    });
    onTestFinished(() => source.close());
    const { localAws, outputs } = source;
    const renew = `client-certificate ${findInPage('npx etcd-appliance client-certificate').replace('/etc/shop/etcd', 'shop')}`;
    await expectSuccess(runIn(source, home, renew.replace(' --renew', '')));
    await writeAll(source, 'copied', 20);
    await writeParts(source, 50);
    await archived(source);
    localAws.services.s3.store.replicate(outputs.BucketName ?? '', []);
    await writeAll(source, 'late', 5);
    await eventually('the names of the source', async () => (await countKeys(source, 'late')) === 5);
    const old = await source.members();
    const atHome = await localAws.instances();
    const survivor = old.find(({ address }) => atHome.every((one) => one.address !== address));
    const ofSurvivor = survivor && (await connectClient(source, survivor.address));

    const outages = await Promise.all(atHome.map(({ instanceId }) => pause(localAws, instanceId)));
    const endOutage = () => {
      for (const outage of outages) outage.end();
    };
    onTestFinished(endOutage);
    // The survivor's agent no longer reaches the table either.
    const cut = survivor && (await cutFromAws(source, survivor.instanceId, 'dynamodb'));
    const ofClone = { ...watched, members: 3, ...readSettingsInPage(source, 'restoreFrom', copyRegion) };
    if (survivor) await expect(deployClone(source, second, ofClone)).rejects.toThrow(/another name/);
    await ofSurvivor?.('snapshot', 'save', join(source.folder, 'etcd.db'));
    await deployClone(source, third, ofClone);
    await awaitNames(source);
    expect((await runIn(source, third, 'status')).text).toMatch(/has the writes of its source up to.*DNS +in sync/s);
    await expect(countKeys(source, 'copied')).rejects.toThrow(/certificate/);
    await expectSuccess(runIn(source, third, renew));
    expect([await countKeys(source, 'copied'), await countKeys(source, 'late')]).toEqual([20, 0]);
    if (ofSurvivor) {
      const snapshotFile = findInPage('npx etcd-appliance recover --snapshot');
      await expectSuccess(runIn(source, third, `recover --snapshot ${snapshotFile} --yes`));
      await awaitNames(source);
      expect(await countKeys(source, 'late')).toBe(5);
    }

    const wrongNames = watchNames(
      source,
      old.flatMap(({ instanceId, address }) => [instanceId, address]),
    );
    endOutage();
    await cut?.heal();
    await eventually('the old agents have read the zone', async () => {
      const agents = await Promise.all(old.map(({ address }) => statusOf(address)));
      return wrongNames.length > 0 || agents.every((agent) => agent?.etcd.pid === null);
    });
    expect(wrongNames).toEqual([]);
    expect((await runIn(source, home, 'status')).text).toContain(`in ${third} has taken over`);

    await expectSuccess(runIn(source, home, `restore ${findInPage('npx etcd-appliance restore')}`));
    const rescued = readSavedKeys(source);
    expect(rescued.filter((key) => key.includes('late/'))).toHaveLength(5);
    if (survivor) await Promise.all([home, second].map((region) => switchOff(source, region)));
    // Of the stacks with one name, the local AWS takes that of its first region.
    for (const stack of [
      ...(survivor ? ['etcd-etcd-peering', `etcd-etcd-${second}`] : []),
      'etcd-etcd',
      'etcd-etcd-copy',
    ]) {
      localAws.protectStack(stack, false);
      await localAws.destroyStack(stack);
    }
    expect(wrongNames).toEqual([]);
    await awaitNames(source);
    expect(await countKeys(source, 'copied')).toBe(20);

    await deployClone(source, third, { ...ofClone, copyRegion: home });
    await expectSuccess(runIn(source, third, 'backup'));
    const newCopy = `copy-etcd-${localAws.context.account}-${home}`;
    expect(localAws.services.s3.store.list(newCopy, 'base/', '', 1)).toHaveLength(1);
  },
  1_200_000,
);

test("a drill has production's data, and leaves its names and its client alone", async () => {
  const settings = { ...common, copyRegion: second };
  const source = await createdCluster({ members: 1, etcd, tls: true, settings, opened: createZone });
  onTestFinished(() => source.close());
  const { localAws } = source;
  await expectSuccess(runIn(source, home, 'client-certificate --name shop --out shop'));
  await writeAll(source, 'copied', 20);
  await archived(source);
  await eventually('a healthy source', async () => (await runIn(source, home, 'status')).code === 0);
  const readZone = () => structuredClone(localAws.services.route53.zones.get(hostedZone.id));
  const zone = readZone();

  await deployClone(source, third, { members: 1, ...readSettingsInPage(source, 'cluster', second) });
  await eventually('a healthy drill', async () => (await runIn(source, third, 'status --stack etcd-drill')).code === 0);
  const save = `restore ${findInPage('npx etcd-appliance restore')} --stack etcd-drill`;
  await eventually("the drill's archive", () => expectSuccess(runIn(source, third, save)).then(() => true));
  expect(readSavedKeys(source).filter((key) => key.includes('copied/'))).toHaveLength(20);
  expect(readZone()).toEqual(zone);

  await localAws.destroyStack('etcd-drill');
  expect(readZone()).toEqual(zone);
  expect(await countKeys(source, 'copied')).toBe(20);
  await expectSuccess(runIn(source, home, 'status'));
}, 600_000);

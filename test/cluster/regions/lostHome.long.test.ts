/** 1 + 1 + 1 members of real etcd, with auth: what `status` says before the home is lost, and docs/regions.md after it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { endpointNames } from '#model/dns/endpointNames.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { resolveEtcdctl, resolveEtcdutl } from '../../../infra/local/etcd/resolve.ts';
import { type ClientHost, openClientHost } from '../../applications/clientHost.ts';
import { requireProgram } from '../../packages.ts';
import { codeLinesIn, sectionOf, textOf } from '../../pages.ts';
import { etcd } from '../support/archive.ts';
import { createdCluster, eventually, statusOf, type TestCluster, threeTestRegions } from '../support/cluster.ts';
import { darkenRegion } from '../support/darkRegion.ts';
import { disableAgent } from '../support/disabledAgent.ts';
import { etcdctlAs } from '../support/etcdctl.ts';
import { pause } from '../support/instanceFaults.ts';
import { leadingRegion } from '../support/regionMembers.ts';
import { cutBetween } from '../support/regionOutages.ts';
import { bootstrapClone, cloneRegion, common, createZone, domain, hostedZone } from './clones.ts';

const [home, second, third] = threeTestRegions;
const page = sectionOf(textOf('docs/regions.md'), 'Move a serving cluster to a clone');
const settings = { ...common, auth: true };

let cluster: TestCluster;
let host: ClientHost;
beforeAll(async () => {
  requireProgram('aws', 'the page for a lost home region', 'awscli');
  cluster = await createdCluster({ members: [1, 1, 1], etcd, tls: true, settings, opened: createZone });
  host = openClientHost(cluster);
  host.install(await resolveEtcdctl(), 'etcdctl');
  host.install(await resolveEtcdutl(etcd), 'etcdutl');
});
afterAll(() => cluster?.close());

/** Returns the lines of code of the page's step that has this text. */
function findStep(text: string): readonly string[] {
  const step = page.split(/^(?:\d+\. |- |##+ )/m).find((one) => one.includes(text));
  if (step === undefined) throw new Error(`the page has no step with ${text}`);
  return codeLinesIn(step.replace(/^ {4}(?=\S).*$/gm, ''));
}

/** Runs lines in what counts as one shell: each call repeats the earlier exports. */
function openShell(): (...lines: readonly string[]) => Promise<string> {
  const exported: string[] = [];
  return (...lines) => {
    const script = [...exported, ...lines].join('\n');
    exported.push(...lines.filter((line) => line.startsWith('export ')));
    return host.run(script);
  };
}

/** Runs lines with `sudo` in the folder that is an instance's file system. */
function runOn(instanceId: string, ...lines: readonly string[]): Promise<string> {
  const [machine] = cluster.localAws.regions().flatMap(({ services }) => services.ec2.machine(instanceId) ?? []);
  const script = lines.join('\n').replaceAll('sudo ', '').replaceAll(' /var/', ` ${machine?.root}/var/`);
  return host.run(`HOME=${machine?.root}\n${script}`);
}

async function issueCertificate(region: string): Promise<TlsIdentity> {
  await host.run(
    `npx etcd-appliance client-certificate --stack etcd-etcd --region ${region} --name root --out ${region}`,
  );
  const read = (name: string): string => readFileSync(join(host.folder, region, name), 'utf8');
  return { certificate: read('root.crt'), key: read('root.key'), authorities: read('ca.crt') };
}

async function resolveEndpoints(region: string): Promise<readonly string[]> {
  return endpointNames(domain).flatMap((await cluster.localAws.region(region)).services.dns.addressesOf);
}

async function listAddresses(region: string): Promise<readonly string[]> {
  return (await (await cluster.localAws.region(region)).instances()).map(({ address }) => address);
}

/** No caller reaches a service of the home region, while the clone has its own. Returns the function that ends that. */
async function loseHome(): Promise<() => Promise<void>> {
  const { localAws } = cluster;
  const paused = await Promise.all((await localAws.instances()).map(({ instanceId }) => pause(localAws, instanceId)));
  const rules = ['dynamodb', 's3', 'lambda', 'secretsmanager', 'states', 'sts'].map((service) =>
    localAws.services.disturbances.add({ service, region: home, kind: 'drop' }),
  );
  const endDarkness = await darkenRegion(cluster, home, 'fail');
  return async () => {
    for (const rule of rules) rule.remove();
    await endDarkness();
    for (const { end } of paused) end();
  };
}

function deleteClone(): Promise<string> {
  const stack = `--stack-name etcd-etcd --region ${cloneRegion}`;
  return host.run(`aws cloudformation update-termination-protection --no-enable-termination-protection ${stack}
aws cloudformation delete-stack ${stack}
while aws cloudformation describe-stacks ${stack} > /dev/null; do sleep 3; done`);
}

async function awaitStatus(problems: readonly string[], survived: readonly string[]): Promise<void> {
  await eventually(
    `the problems ${problems}`,
    async () => {
      const output = await host.run('npx etcd-appliance status --stack etcd-etcd --json 2>/dev/null || true');
      expect(JSON.parse(output)).toMatchObject({
        problems: problems.map((heading) => ({ heading })),
        survives: { regions: threeTestRegions.map((region) => ({ region, isSurvived: survived.includes(region) })) },
      });
      return true;
    },
    60_000,
  );
}

test('a broken link between the regions of the followers lowers what the cluster survives, and is no problem', async () => {
  await awaitStatus([], threeTestRegions);
  // That is the home region, unless a busy machine has made its member too slow to lead.
  const leading = await eventually('a leader', () => leadingRegion(cluster));
  const [one = '', other = ''] = threeTestRegions.filter((region) => region !== leading);
  const heal = await cutBetween(cluster, one, other);
  await awaitStatus([], [one, other]).finally(heal);
  await awaitStatus([], threeTestRegions);
}, 600_000);

test('the steps of the page survive a clone that fails, and then move all writes to one, without the home region', async () => {
  // The agents write the DNS names only after the bootstrap has ended.
  await awaitStatus([], threeTestRegions);
  const oldClient = await issueCertificate(home);
  const [[atHome = ''], survivors] = [
    await listAddresses(home),
    (await Promise.all([second, third].map(listAddresses))).flat(),
  ];
  const written: string[] = [];
  async function write(address: string, key: string): Promise<true> {
    await (await etcdctlAs(address, oldClient))('put', key, 'value');
    written.push(key);
    return true;
  }
  await write(atHome, 'orders/before');
  const bringHomeBack = await loseHome();
  for (const region of threeTestRegions) {
    const live = (await resolveEndpoints(region)).find((address) => survivors.includes(address)) ?? 'none';
    await eventually(`a write through the endpoints of ${region}`, () => write(live, `orders/from-${region}`));
  }

  // The local AWS opens a region at its first use.
  await cluster.localAws.region(cloneRegion);
  const run = openShell();
  const others = (await cluster.members()).filter(({ address }) => survivors.includes(address));
  const checked = await runOn(others[0]?.instanceId ?? '', `ADDRESS=${others[0]?.address}`, ...findStep('can carry'));
  expect(checked).toMatch(/^\d+\s.*\n404 page not found/);
  await run(...findStep('the surviving regions, the clone'));

  async function findLeader(): Promise<{ leaderId: string; leaderAddress: string }> {
    const statuses: string[] = [];
    for (const region of [second, third]) statuses.push(await run(`OTHER_REGION=${region}`, ...findStep('in turn')));
    expect(statuses).toEqual([expect.stringMatching(/^Serving/m), expect.stringMatching(/^Serving/m)]);
    expect(statuses.join()).toMatch(/expires in 7[01]\d h/);
    const [, leaderId = '', leaderAddress = ''] = /(i-\w+) +\S+ +(\S+) +leader/.exec(statuses.join()) ?? [];
    return { leaderId, leaderAddress };
  }

  /** Follows the page from the borrowed key to the stop of the leader. Returns the functions that enable the agents. */
  async function takeSnapshotAndStop(lastKey: string): Promise<readonly (() => void)[]> {
    const { leaderId, leaderAddress } = await findLeader();
    const [createPair = '', print = '', ...unpacking] = findStep('borrow that of');
    await run(createPair);
    const shown = await runOn(leaderId, await run(print));
    writeFileSync(join(host.folder, 'keys.txt'), shown);
    await run(`export LEADER=${leaderAddress}`, ...unpacking);
    // What a session logs is of no use without the key that has stayed on the host.
    expect(shown).toMatch(/^-----BEGIN PKCS7-----\n[^-]+-----END PKCS7-----\n$/);
    expect(await run('openssl asn1parse -in keys.txt')).toContain('pkcs7-envelopedData');

    await write(survivors.find((address) => address !== leaderAddress) ?? '', lastKey);
    const revision = await run(...findStep('Stop all clients.**'));
    expect(findStep('Disable the agent')).toEqual([
      'sudo systemctl disable --now etcd-agent',
      'sudo systemctl stop etcd',
    ]);
    const followers = others.filter(({ instanceId }) => instanceId !== leaderId);
    const enablers = await Promise.all(followers.map(({ instanceId }) => disableAgent(cluster, instanceId)));
    await expect(write(leaderAddress, 'forgotten/client')).rejects.toThrow();
    expect(await run(...findStep("Take the leader's snapshot"))).toContain(revision);
    await run(...findStep('Check the file'));
    return [...enablers, await disableAgent(cluster, leaderId)];
  }

  await run(...findStep('Create the bucket'));
  const bucket = (await run('echo "$BUCKET"')).trim();
  const ofClone = JSON.parse(`{${findStep('Then add this setting').join().replace('BUCKET', bucket)}}`);
  const [deploy, status = ''] = findStep('Deploy the clone, and repeat');
  expect(deploy).toBe('npx cdk deploy --all');
  const deployClone = () => bootstrapClone(cluster, cloneRegion, { ...settings, members: 1, ...ofClone });
  const countTaken = () => run(`ZONE_ID=${hostedZone.id}`, `${findStep('count the records').join()} || true`);

  const enablers = await takeSnapshotAndStop('orders/last');
  await run('head -c 10000 etcd.db > cut.db', 'aws s3 cp cut.db "s3://$BUCKET/etcd.db"');
  expect(await deployClone()).toContain('cut short');
  expect(await countTaken()).toBe('0\n');
  await deleteClone();
  expect(findStep('Enable the agent on each')).toEqual(['sudo systemctl enable --now etcd-agent']);
  for (const enable of enablers) enable();
  await eventually('the survivors serve again', () => write(survivors[0] ?? '', 'orders/again'), 120_000);
  const kept = await (await etcdctlAs(survivors[1] ?? '', oldClient))('get', 'orders/', '--prefix', '--keys-only');
  expect(kept.split('\n').filter(Boolean)).toEqual(written.toSorted());
  expect((await resolveEndpoints(second)).filter((address) => survivors.includes(address))).not.toEqual([]);

  await takeSnapshotAndStop('orders/very-last');
  await deployClone();
  const [listUsers] = findStep('cannot verify the passwords');
  const acceptance = await eventually('a list of users', async () =>
    /npx .* --accept \d+/.exec(await run(`${listUsers} || true`))?.at(0),
  );
  await run(acceptance);
  await eventually('a healthy clone', () => run(status), 180_000);
  const newClient = await issueCertificate(cloneRegion);
  async function expectWritesBehindEndpoints(): Promise<void> {
    const endpoints = await resolveEndpoints(cloneRegion);
    expect(await listAddresses(cloneRegion)).toEqual(expect.arrayContaining([...endpoints]));
    const keys = await (await etcdctlAs(endpoints[0] ?? '', newClient))('get', 'orders/', '--prefix', '--keys-only');
    expect(keys.split('\n').filter(Boolean)).toEqual(written.toSorted());
  }
  await expectWritesBehindEndpoints();
  expect(Number(await countTaken())).toBeGreaterThan(0);
  await run(...findStep('Reconnect the clients]'));
  expect((await Promise.all([second, third].map(listAddresses))).flat()).toEqual(survivors);
  await run(...findStep('terminate the surviving instances'));
  await run(...findStep('Delete the borrowed key'));

  await bringHomeBack();
  await eventually('the old member has noticed the clone', async () =>
    (await statusOf(atHome))?.problems.some(({ heading }) => heading === 'cluster-replaced'),
  );
  await expect(write(atHome, 'orders/split')).rejects.toThrow();
  expect(await Promise.all([second, third].map(listAddresses))).toEqual([[], []]);
  await expectWritesBehindEndpoints();
}, 1_500_000);

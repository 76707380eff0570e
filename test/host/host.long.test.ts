/**
 * The user data, the launcher and the units under a real systemd. The scenarios share one cluster, and each of them can
 * run alone: `npm test -- --host reboot 'power cut'`. The consoles are in test-output/host.
 * The image is Debian 12, which has systemd 252 like Amazon Linux 2023. The hosts have no route to the outside. Without
 * device units, the mount of a missing volume fails at once, and not after 90 s.
 */
import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { buildSync } from 'esbuild';
import { layoutBelow } from '../../agent/host/layout.ts';
import type { Description } from '../../agent/protocol.ts';
import { read, write } from '../../infra/local/rehearse/kv.ts';
import { supervisorContract } from '../agent/host/supervisorContract.ts';
import { eventually, prepareTestCluster, statusOf, succeeds, within } from '../cluster/support/cluster.ts';
import { keepEndpoints, problemsNow } from '../cluster/support/commands.ts';
import { drillEnded, reportOfDrill, startFreeze } from '../cluster/support/drills.ts';
import { upgrade } from '../cluster/support/executions.ts';
import { leaderFirst, settled, terminate } from '../cluster/support/group.ts';
import { backedUp } from '../cluster/support/maintenance.ts';
import { lastOfOneZero } from '../cluster/support/olderSources.ts';
import { auditTrail } from '../cluster/support/record.ts';
import { startedSince, startsOf } from '../cluster/support/upgrade.ts';
import { hasTestFailed } from '../jest/lifecycle.ts';
import type { Host } from './container.ts';
import { nodeFolder } from './guest.ts';
import { clusterOptions, type HostCluster, oldAssembly, openHostCluster } from './hostCluster.ts';
import { createNetwork, type Network } from './network.ts';
import { etcd } from './prepare.ts';

const { dataVolume, releases, agentReleases } = layoutBelow('/');
const failVolume = `xfs_io -x -c shutdown ${dataVolume}`;

let network: Network;
let opening: Promise<HostCluster> | undefined;
let cluster: HostCluster;
/** An instance that has just been launched, which saves the next scenario a replacement. */
let booting: Host | undefined;

beforeAll(async () => {
  network = await createNetwork();
});
afterAll(() => cluster?.close());
afterEach(async () => {
  if (!hasTestFailed()) return;
  // A failed scenario can leave a broken member, so the next one gets a new cluster.
  [opening, booting] = [undefined, undefined];
  await cluster?.close();
});

/** The first scenario that runs creates the cluster. */
async function open(assembly?: () => string): Promise<void> {
  opening ??= openHostCluster(network, assembly?.());
  cluster = await opening;
}

function bundleIn(assembly: string): { bytes: Buffer; sha256: string } {
  const bytes = readFileSync(join(assembly, readdirSync(assembly).find((name) => name.endsWith('.cjs')) ?? ''));
  return { bytes, sha256: hash('sha256', bytes) };
}

const runs = (status: Description, sha256: string) => status.agentVersion.endsWith(sha256.slice(0, 7));

/** Waits until the status of the host's agent fits. */
function reports(host: Host, what: string, fits: (status: Description) => unknown): Promise<Description> {
  return eventually(
    `${host.instanceId}: ${what}`,
    async () => {
      const status = await statusOf(host.address);
      if (status !== null && fits(status)) return status;
      throw new Error(JSON.stringify(status));
    },
    60_000,
  );
}

const healthy = (host: Host) => reports(host, 'healthy', ({ health }) => health.verdict === 'healthy');
const hasProblem = (host: Host, heading: string) =>
  reports(host, heading, ({ problems }) => problems.some((problem) => problem.heading === heading));
const property = (host: Host, unit: string, name: string) => host.sh(`systemctl show ${unit} --value -p ${name}`);

/** Deploys these sources, and waits until all agents run them. */
async function deployCurrent(): Promise<void> {
  await open();
  await cluster.deployCurrent();
  const { sha256 } = bundleIn((await prepareTestCluster(clusterOptions)).assembly);
  for (const host of cluster.hosts()) await reports(host, 'the new agent', (status) => runs(status, sha256));
}

/** Returns the host that the group launches after `cause`. */
async function replacement(cause: () => Promise<unknown>): Promise<Host> {
  const before = cluster.hosts();
  await cause();
  return eventually('a new instance', async () => cluster.hosts().find((host) => !before.includes(host)), 60_000);
}

async function replaceOldest(): Promise<Host> {
  await settled(cluster, 3);
  return replacement(() => terminate(cluster, cluster.hosts()[0]?.instanceId ?? ''));
}

/** Returns a healthy member with the user data and the agent of these sources. */
async function currentHost(): Promise<Host> {
  await deployCurrent();
  const host = cluster.hosts().findLast(cluster.isCurrent) ?? (await replaceOldest());
  await settled(cluster, 3);
  return host;
}

/** Expects that the host is the same member after `fault`, with the write before it. Returns both statuses. */
async function survives(host: Host, fault: (before: Description) => Promise<unknown>) {
  const before = await healthy(host);
  const value = String(performance.now());
  await write(host.address, etcd.first, 'last', value);
  await fault(before);
  await settled(cluster, 3);
  const after = await healthy(host);
  expect(after.member?.id).toBe(before.member?.id);
  expect(await read(host.address, etcd.first, 'last')).toBe(value);
  return { before, after };
}

const restartedEtcd = (host: Host, before: Description) =>
  reports(host, 'another etcd', (status) => status.etcd.pid !== null && status.etcd.pid !== before.etcd.pid);

async function userDataEnded(host: Host): Promise<void> {
  const result = await eventually('cloud-init ends', () => host.sh('cat /run/cloud-init/result.json'), 60_000);
  expect(JSON.parse(result).v1.errors).toEqual([]);
}

describe(`under the user data of ${lastOfOneZero}`, () => {
  /** Returns the planned restarts: for lease checkpoints on the way to 2.0, and for the list of revoked certificates. */
  async function deployAndAwaitRestarts(): Promise<readonly string[]> {
    await deployCurrent();
    const restarts = await within(180_000, 'the restarts for the list', async () => {
      const entries = (await auditTrail(cluster)).filter(({ what }) => /^etcd on \S+ restarted$/.test(what));
      return entries.length >= 6 && entries;
    });
    await settled(cluster, 3);
    return restarts.map(({ what, why }) => `${what}: ${why}`);
  }

  test('an agent update leaves etcd running, except for the planned restarts', async () => {
    await open(oldAssembly);
    const before = await startsOf(cluster);
    const reasons = ['its settings have changed', 'it runs without the list of revoked certificates'];
    const planned = cluster
      .hosts()
      .flatMap(({ instanceId }) => reasons.map((why) => `etcd on ${instanceId} restarted: ${why}`));
    expect((await deployAndAwaitRestarts()).toSorted()).toEqual(planned.toSorted());
    expect(await startedSince(cluster, before)).toEqual([2, 2, 2]);
    for (const host of cluster.hosts()) {
      await eventually('the release is accepted', () => host.sh(`ls ${agentReleases}/current.cjs`));
      expect((await healthy(host)).etcd.crashes).toBe(0);
    }
  });

  test('the new agent starts etcd after a kill, and after a reboot', async () => {
    await open(oldAssembly);
    await deployAndAwaitRestarts();
    const [host] = cluster.hosts() as [Host];
    await survives(host, async (before) => {
      await host.sh('systemctl kill --signal=KILL etcd');
      expect((await restartedEtcd(host, before)).etcd.crashes).toBe(1);
      await host.reboot();
    });
  });
});

test('a first boot makes the instance a member', async () => {
  const host = await currentHost();
  await userDataEnded(host);
  expect(await host.sh('systemctl is-system-running --wait')).toBe('running');
  expect(await host.sh(`findmnt --noheadings --output FSTYPE ${dataVolume}`)).toBe('xfs');
  expect(await host.sh('stat -c %U /proc/$(systemctl show etcd --value -p MainPID)')).toBe('etcd');
  expect(await host.sh('ls /var/lib/cloud/scripts/per-boot')).toBe('');
  expect(await host.sh('systemd-analyze verify --generators --man=no /etc/systemd/system/etcd*.service 2>&1')).toBe('');
  expect(await host.sh('etcd-agent status')).toMatch(/^health +healthy$/m);
});

test('the supervisor for systemd keeps the contract of both supervisors', async () => {
  const host = await currentHost();
  const contents = `import { supervisorContract, systemdSubject } from '../agent/host/supervisorContract.ts';
    for (const [name, check] of Object.entries(supervisorContract)) await check(systemdSubject()).then(() => console.log(name));
    process.exit(0);`;
  const outfile = host.pathOf('root/contract.mjs');
  buildSync({
    stdin: { contents, resolveDir: import.meta.dirname },
    bundle: true,
    platform: 'node',
    format: 'esm',
    outfile,
  });
  expect((await host.sh(`${nodeFolder}/bin/node /root/contract.mjs`)).split('\n')).toEqual(
    Object.keys(supervisorContract),
  );
});

test('after systemctl restart etcd, the agent starts etcd and counts it', async () => {
  const host = await currentHost();
  const { before, after } = await survives(host, async (status) => {
    await host.sh('systemctl restart etcd');
    await restartedEtcd(host, status);
  });
  expect(after.etcd.starts).toBe(before.etcd.starts + 1);
  expect(await property(host, 'etcd', 'UnitFileState')).toBe('static');
});

test('a hung agent is restarted, and etcd keeps running', async () => {
  const host = await currentHost();
  const agent = () => property(host, 'etcd-agent', 'MainPID');
  const { before, after } = await survives(host, async () => {
    await host.sh('systemctl set-environment ETCD_AGENT_WATCHDOG_SECONDS=12; systemctl restart etcd-agent');
    await healthy(host);
    const hung = await agent();
    await host.sh(`systemctl unset-environment ETCD_AGENT_WATCHDOG_SECONDS; kill -STOP ${hung}`);
    await eventually('another agent', async () => ![hung, '0'].includes(await agent()));
  });
  expect(after.etcd.pid).toBe(before.etcd.pid);
});

describe('a drill', () => {
  /** Returns the states of etcd and the agent. That of a stopped process is `T`. */
  const states = (host: Host) =>
    host.sh(`for unit in etcd etcd-agent; do
      cut -d ' ' -f 3 /proc/$(systemctl show $unit --value -p MainPID)/stat; done | tr -d '\\n'`);

  async function leadingHost(): Promise<Host> {
    await deployCurrent();
    await backedUp(cluster);
    const [leader] = leaderFirst(await settled(cluster, 3));
    return cluster.hosts().find(({ instanceId }) => instanceId === leader.instanceId) as Host;
  }

  test('kills etcd, which has another user', async () => {
    const { before, after } = await survives(await leadingHost(), () => reportOfDrill(cluster, { failure: 'crash' }));
    expect(after.etcd.crashes).toBe(before.etcd.crashes + 1);
  });

  test.each([
    ['its timer', 15, 'true'],
    ['a kill of the agent', 90, 'systemctl kill --kill-who=main --signal=KILL etcd-agent'],
    ["a kill of all processes in the agent's unit", 90, 'systemctl kill --signal=KILL etcd-agent'],
  ])('freezes etcd and the agent until %s', async (_, seconds, fault) => {
    const host = await leadingHost();
    const { before, after } = await survives(host, async () => {
      const execution = await startFreeze(cluster, seconds, async () => (await states(host)) === 'TT');
      await host.sh(fault);
      const { report } = await drillEnded(cluster, execution);
      expect(report?.problems.join().includes('the agent has restarted')).toBe(fault !== 'true');
    });
    expect(after.etcd.pid).toBe(before.etcd.pid);
  });
});

test('status answers on a full root volume', async () => {
  const host = await currentHost();
  keepEndpoints(cluster);
  const { before, after } = await survives(host, async () => {
    // XFS has room for some small files after a large one has failed.
    await host.sh(`mkdir /filler; cd /filler; size=$((1 << 32)); n=0
      while [ $size -ge 4096 ]; do fallocate -l $size $((n++)) || size=$((size / 4)); done
      while echo x > $((n++)); do :; done`);
    try {
      expect(await host.sh('etcd-agent status')).toMatch(/^health +healthy$/m);
      await hasProblem(host, 'root-volume-full');
      expect((await problemsNow(cluster)).map(({ heading }) => heading)).toContain('root-volume-full');
    } finally {
      await host.sh('rm -r /filler');
    }
  });
  expect(after.etcd.pid).toBe(before.etcd.pid);
});

test('a reboot keeps the member', async () => {
  const host = await currentHost();
  await survives(host, () => host.reboot());
});

test('a power cut keeps a settled member', async () => {
  const host = await currentHost();
  await survives(host, () => host.restart('power cut'));
});

test('a power cut soon after an install leaves a release that runs', async () => {
  const host = await currentHost();
  await survives(host, async () => {
    await host.sh(`AWS_ENDPOINT_URL=${cluster.localAws.endpoint} etcd-agent install ${etcd.next}`);
    await host.restart('power cut');
  });
  expect(await host.sh(`${releases}/${etcd.next}/etcd --version`)).toContain(etcd.next);
  expect(await host.sh(`${releases}/${etcd.next}/etcdutl version`)).toContain(etcd.next);
});

test('with a missing volume the agent runs, and the member returns with the volume', async () => {
  const host = await currentHost();
  // A container has no device units, through which systemd would hold back or stop a unit that needs the mount.
  const needs = await property(host, 'etcd-agent', 'Requires,Requisite,BindsTo,PartOf,RequiresMountsFor');
  expect(needs).not.toMatch(/var-lib-etcd\.mount|\/var\/lib\/etcd(?!-)/);
  await survives(host, async () => {
    await host.setAttached(false);
    await host.reboot();
    expect((await hasProblem(host, 'data-volume-failed')).etcd.pid).toBeNull();
    expect(await host.sh(`ls -A ${dataVolume}`)).toBe('');
    await host.setAttached(true);
  });
});

test('after I/O errors the agent mounts the volume again', async () => {
  const host = await currentHost();
  await survives(host, async (before) => {
    await host.sh(failVolume);
    await restartedEtcd(host, before);
  });
});

test('a failing volume has the instance replaced', async () => {
  const host = await currentHost();
  booting = await replacement(async () => {
    await host.setAttached(false);
    // The agent must also be able to start while the mount point gives I/O errors.
    await host.sh(`systemctl set-environment ETCD_AGENT_VOLUME_WAIT_SECONDS=5
      systemctl stop etcd-agent; ${failVolume}; systemctl start etcd-agent`);
    await hasProblem(host, 'data-volume-failed');
  });
  expect(cluster.hosts()).not.toContain(host);
});

test('a power cut soon after the first boot leaves an instance that joins', async () => {
  if (booting === undefined) await deployCurrent();
  const host = booting ?? (await replaceOldest());
  await userDataEnded(host);
  await host.restart('power cut');
  expect((await settled(cluster, 3)).map(({ instanceId }) => instanceId)).toContain(host.instanceId);
});

test('an upgrade restarts every member with the new release', async () => {
  await currentHost();
  await succeeds(upgrade(cluster, { to: etcd.next }));
  for (const host of cluster.hosts()) {
    await reports(host, 'the new cluster version', ({ member }) => member?.clusterVersion === '3.6.0');
    const program = await host.sh('readlink /proc/$(systemctl show etcd --value -p MainPID)/exe');
    expect(program).toBe(`${releases}/${etcd.next}/etcd`);
  }
});

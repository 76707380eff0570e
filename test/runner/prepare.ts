/** Installs what tests need, before they start: a test has no time for that. */
import { spawnSync } from 'node:child_process';
import { releaseArchive } from '../../infra/local/etcd/archive.ts';
import { progressPrinter } from '../../infra/local/etcd/progress.ts';
import { etcdctlVersion, resolveEtcd, resolveEtcdctl } from '../../infra/local/etcd/resolve.ts';
import { chromiumOrInstall } from '../chromium.ts';
import { installInstanceNode } from '../instanceNode.ts';
import { installPackage } from '../packages.ts';
import { installPythonTool, pythonToolMissing } from '../pythonTools.ts';
import { isSimulated, kindOf, mainFiles } from '../suites.ts';
import { say } from './count.ts';

export async function prepareFor(files: readonly string[]): Promise<void> {
  // The list depends on `TESTS`, which the run has set by now.
  const { currentReleases, etcdVersions, mainReleases } = await import('../etcdVersions.ts');
  const ofSystem = files.filter((file) => kindOf(file) !== 'quick' && !isSimulated(file));
  if (ofSystem.length === 0) return;
  const isMainJob = ofSystem.every((file) => mainFiles.includes(file));
  await installEtcd(isMainJob ? mainReleases : [...new Set([...etcdVersions, ...currentReleases])]);
  if (isMainJob) return;
  process.env.INSTANCE_NODE = installInstanceNode();
  await installEtcdctl();
  say(`Chromium: ${chromiumOrInstall() ?? 'not here; the tests of the page in a browser are skipped'}`);
}

/** For the first job of a workflow, whose cache the others get. */
export async function installAllReleases(): Promise<void> {
  process.env.TESTS = 'all';
  await installEtcd((await import('../etcdVersions.ts')).etcdVersions);
  await installEtcdctl();
}

async function installEtcdctl(): Promise<void> {
  const progress = progressPrinter(process.stderr);
  const etcdctl = await resolveEtcdctl({ onProgress: progress.show }).finally(() => progress.end());
  say(`etcdctl ${etcdctlVersion}: ${etcdctl}`);
}

async function installEtcd(versions: readonly string[]): Promise<void> {
  const progress = progressPrinter(process.stderr);
  for (const version of versions) {
    const path = await resolveEtcd(version, { onProgress: progress.show }).finally(() => progress.end());
    // Also builds etcd's tools.
    await releaseArchive(version, { onProgress: progress.show }).finally(() => progress.end());
    say(`etcd ${version}: ${path}`);
  }
}

/** Programs of other projects, which only `--all` and `--whole` use. */
export async function installCheckers(): Promise<void> {
  for (const tool of ['moto', 'cfn-lint', 'ministack'] as const)
    if (!pythonToolMissing(tool)) say(`${tool}: ${await installPythonTool(tool)}`);
  const strace = spawnSync('strace', ['-V']).error && installPackage('strace', 'the tests of slow disks');
  if (strace) say(strace);
  const xfs = spawnSync('mkfs.xfs', ['-V']).error && installPackage('xfsprogs', 'the tests of stalled disks');
  if (xfs) say(xfs);
  const prometheus = spawnSync('promtool', ['--version']).error && installPackage('prometheus', 'the tests of metrics');
  if (prometheus) say(prometheus);
}

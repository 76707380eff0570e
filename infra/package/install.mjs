// Runs before every `npm run` of this project: installs the packages of package-lock.json if needed. After `npm ci`
// they are installed already. This is plain JavaScript without dependencies, because it runs before any package is
// installed.
//
// Install scripts of packages do not run. With `--linux`, it refuses other systems first. A script then starts its
// program with `exec`, so that the program gets the signals that npm passes on.
import './requireNode.mjs';
import { spawnSync } from 'node:child_process';
import { existsSync, lstatSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const project = join(import.meta.dirname, '../..');
const lock = join(project, '.etcd-appliance-installing');

if (process.argv[2] === '--linux') await import('./requireLinux.mjs');
if (process.platform === 'win32')
  fail('A clone does not work on Windows itself. Use WSL 2 or the dev container: docs/local.md#macos-and-windows');

if (!isInstalled()) install();

/** Compares the installed packages with the lockfile (npm: package-lock.json, Hidden Lockfiles). */
function isInstalled() {
  const installed = packagesOf(join('node_modules', '.package-lock.json'));
  return Object.entries(packagesOf('package-lock.json')).every(
    ([path, { optional, integrity }]) =>
      path === '' || (optional && !installed[path]) || installed[path]?.integrity === integrity,
  );
}

function packagesOf(file) {
  const path = join(project, file);
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')).packages : {};
}

function install() {
  while (!takeLock()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
  try {
    // Another process may have installed them in the meantime.
    if (isInstalled()) return;
    // npm ci would delete the packages of another checkout if node_modules is a symbolic link.
    if (lstatSync(join(project, 'node_modules'), { throwIfNoEntry: false })?.isSymbolicLink())
      fail(
        'node_modules is a symbolic link to packages of another lockfile; remove the link, then run the command again',
      );
    console.error('Installing packages (npm ci) ...');
    // The npm that runs this script passes on its own options, such as those of `npm pack --dry-run`.
    npm('ci', '--ignore-scripts', '--no-audit', '--no-fund', '--no-dry-run', '--no-global', '--include=dev');
  } finally {
    rmSync(lock, { force: true });
  }
}

function npm(...args) {
  const stdio = ['ignore', 2, 2];
  const { status, error } = spawnSync('npm', args, { cwd: project, stdio });
  if (error?.code === 'ENOENT') fail('npm is not on the PATH; install Node from https://nodejs.org');
  if (status === 0) return;
  fail(
    `npm ${args[0]} failed; see its output above. It needs access to the npm registry, or to the registry in your npm configuration.`,
  );
}

function takeLock() {
  try {
    writeFileSync(lock, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (error.code !== 'EEXIST') throw error;
  }
  if (!isAlive(lock)) rmSync(lock, { force: true });
  return false;
}

function isAlive(file) {
  try {
    const pid = Number(readFileSync(file, 'utf8'));
    // The file was just created and is still empty.
    if (pid === 0) return Date.now() - statSync(file).mtimeMs < 5_000;
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

function fail(message) {
  console.error(message);
  rmSync(lock, { force: true });
  process.exit(1);
}

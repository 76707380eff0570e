/** The Node of Amazon Linux 2023. Agents run on it, while everything else needs a later one. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { preferredNode } from '#model/versions/platforms.ts';
import { userCache } from '../infra/package/packaged.ts';

/**
 * Returns the path of that Node, which npm downloads once. It is no dependency of the project, because its `node`
 * would be the first on the PATH of every script.
 */
export function installInstanceNode(): string {
  const name = `node-linux-${process.arch}`;
  const node = join(userCache(), `node-${preferredNode}`, 'node');
  if (existsSync(node)) return node;
  mkdirSync(dirname(node), { recursive: true });
  const work = mkdtempSync(`${node}.`);
  try {
    execFileSync('npm', ['install', '--prefix', work, '--ignore-scripts', `${name}@${preferredNode}`], { cwd: work });
    renameSync(join(work, 'node_modules', name, 'bin/node'), node);
    return node;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Puts a TypeError into a duty, a command and a task, and runs the bundles that are built from these sources. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { synthesizeSources } from '../../../cluster/support/olderSources.ts';
import { newFolder } from '../../../folders.ts';
import { project } from '../../../pages.ts';
import { testInSimulation } from '../../machinery/inSimulation.ts';

const folder = newFolder();
for (const name of ['agent', 'tasks', 'workflows', 'infra', 'cdk.json', 'package.json', 'tsconfig.json'])
  cpSync(join(project, name), join(folder, name), { recursive: true });
symlinkSync(join(project, 'node_modules'), join(folder, 'node_modules'));

function breakFunction(file: string, name: string): void {
  const path = join(folder, file);
  const signature = new RegExp(`function ${name}\\(.*?\\{\n`, 's');
  writeFileSync(path, readFileSync(path, 'utf8').replace(signature, "$&JSON.parse('{}').missing.call();\n"));
}

// This duty catches its errors itself, as most do.
breakFunction('agent/duties/membership/housekeeping.ts', 'workAlsoUnderLock');
breakFunction('agent/commands/survey.ts', 'describeSecurity');
breakFunction('tasks/upgrade/decide/upgradePlan.ts', 'planUpgrade');

process.env.BROKEN_ASSEMBLY = synthesizeSources(folder, { members: 1, tls: false });
await testInSimulation('simulation/cases/aws/programmingErrorCases.ts');

/** The text of docs/state-machines.md and its pictures, from the definitions and the inputs' schemas. */
import * as v from 'valibot';
import { latestPatch } from '#model/versions/minors.ts';
import type { MachineInput } from '../../tasks/input/machineInput.ts';
import { mostLevels } from '../../tasks/input/nesting.ts';
import { internalMachines, machineInputs } from '../../tasks/inputs.ts';
import { stateNames } from '../../workflows/states/stateNames.ts';
import { machineName } from '../cdk/names.ts';
import type { MachineName } from '../cdk/operations/machines.ts';
import { parseSettings } from '../cdk/settings/settings.ts';
import { operations } from '../cli/operations/table.ts';
import { type Definition, parseDefinition } from '../local/page/definition.ts';
import { createAllMachines, resolveDefinition } from './definitions.ts';
import { drawMachine } from './machinePicture.ts';
import { formatCode, formatTable, joinParagraphs } from './markdown.ts';

/** As `field` returns it. */
type Field = v.OptionalSchema<v.GenericSchema & { readonly message?: string }, unknown>;
type OperatorMachine = keyof typeof machineInputs;
type InternalMachine = keyof typeof internalMachines;

const introduction = `# State machines

<!-- Written by \`npm run docs\` from infra/cdk/operations/machines.ts, workflows/ and tasks/inputs.ts. -->

Each operation is a state machine of Step Functions. A [command](commands.md) starts it for you and shows its progress. You can also start it in the Step Functions console, where its name begins with that of its cluster: \`${machineName('NAME', 'RollingUpgrade')}\`. Operations that take [the lock](concepts.md#the-lock) run one at a time.`;

const inputs = `## Inputs

Each section below has an example input. An invalid input fails with \`InvalidInput\`, and changes nothing. An input can have at most ${mostLevels} levels of lists and objects. \`Comment\` is ignored. Keys, prefixes and reasons are used exactly as typed. Other values can have quotes and blanks around them, and these forms:

| value | also accepted | refused |
| --- | --- | --- |
| version | \`"v${latestPatch('3.6')}"\`. For \`"3.6"\` and \`"latest"\`, the plan names the newest available release | the number \`3.6\` |
| time | \`"2026-12-17 15:02:10 +0100"\`, the output of \`date -u\`, \`"10m ago"\` | no zone, \`CST\`, November 31 |
| seconds, milliseconds | \`"5m"\`, \`"1h30m"\`, \`"250ms"\` | \`"1:30"\` |

\`"10m ago"\` counts from the start of each execution. After a dry run, use the time that the plan names.`;

const graphs = `## How to read the graphs

A blue box is a step, and a yellow hexagon is a choice. An execution succeeds in a green box, and fails in a red octagon. A dashed frame repeats its steps, for example for each member. A dashed arrow is the path after an error: it is drawn once, from the first step that has it. The states that only an error leads to are faint.

The graphs are those of three members in one region. ClusterBootstrap has more steps with \`regions\` or \`restoreFrom\`.`;

/** The page that says when and how to use each machine. */
const guides: Readonly<Record<OperatorMachine, string>> = {
  RollingUpgrade: '[upgrades](upgrades.md)',
  RotateInstances: '[replacing instances](maintenance.md#replacing-instances)',
  Maintenance: '[maintenance](maintenance.md)',
  RecoverCluster: '[recover to an earlier time](backup-and-restore.md#recover-to-an-earlier-time)',
  RestoreKeys: '[restore some keys](backup-and-restore.md#restore-some-keys)',
  TestRestore: '[backups](backup-and-restore.md#backups)',
  Drill: '[drills](drills.md)',
  MigrateToTls: '[from HTTP to TLS](certificates.md#from-http-to-tls)',
  RotateCertificateAuthority: '[replacing the authority](certificates.md#replacing-the-authority)',
  MultiregionMigration: '[two and three regions](regions.md). It exists only with the setting `regions`',
  AdoptCluster: '[adopting](adopting.md). It exists only with the setting `adopt`',
  ClusterBootstrap: '[deploying](deploying.md). The first deployment starts it',
};

const operatorMachines = Object.keys(machineInputs) as OperatorMachine[];
const innerMachines = Object.keys(internalMachines) as InternalMachine[];
const machines = createAllMachines(parseSettings({}));

const readDefinition = (name: MachineName): Definition => parseDefinition(resolveDefinition(machines[name]));
const picturePath = (name: MachineName): string => `graphs/${name}.svg`;

/** For each path from the project's folder, the function that draws it. */
export const machinePictures: Readonly<Record<string, () => Promise<string>>> = Object.fromEntries([
  ...[...operatorMachines, ...innerMachines].map((name) => [
    `docs/${picturePath(name)}`,
    () => drawMachine(readDefinition(name)),
  ]),
  ['docs/graphs/UpgradeHopWithAlarms.svg', drawHopWithAlarms],
]);

function drawHopWithAlarms(): Promise<string> {
  const { UpgradeHop } = createAllMachines(parseSettings({ upgradeAlarms: ['errors'] }));
  return drawMachine(parseDefinition(resolveDefinition(UpgradeHop)));
}

/** The whole text of docs/state-machines.md. */
export function machinesPage(): string {
  return joinParagraphs(
    introduction,
    formatTable(['state machine', 'command', 'takes the lock'], operatorMachines.map(summarize)),
    inputs,
    graphs,
    ...operatorMachines.flatMap((name) => [
      `## ${name}`,
      `${readPurpose(name)} See ${guides[name]}.`,
      `    ${JSON.stringify(machineInputs[name].example)}`,
      formatFields(machineInputs[name]),
      formatPicture(name),
    ]),
    ...innerMachines.flatMap((name) => [
      `## ${name}`,
      `${readPurpose(name)} ${internalMachines[name]} starts it. Do not start it yourself.`,
      formatPicture(name),
    ]),
  );
}

function summarize(name: OperatorMachine): readonly string[] {
  const commands = Object.entries(operations).flatMap(([command, { machine }]) => (machine === name ? [command] : []));
  const takesLock = stateNames.takeLock in readDefinition(name).States;
  return [`[${name}](#${name.toLowerCase()})`, commands.map(formatCode).join(', '), takesLock ? 'yes' : 'no'];
}

/** Returns the first sentence of the description that the console shows. */
function readPurpose(name: MachineName): string {
  const [purpose] = (readDefinition(name).Comment ?? '').split('. ');
  return `${purpose}.`;
}

function formatFields({ fields }: MachineInput): string {
  const rows = Object.entries(fields()).map(([name, field]) => {
    const { wrapped, default: constant } = field as Field;
    const [text = '', computed = ''] = (v.getDescription(wrapped) ?? '').split(/ ?Default: /);
    const usual = constant === undefined ? computed : formatCode(JSON.stringify(constant));
    const allowed = wrapped.message?.replace('a whole number from ', '') ?? '';
    return [formatCode(name), usual, allowed, text];
  });
  return formatTable(['field', 'default', 'allowed', 'description'], rows);
}

function formatPicture(name: MachineName): string {
  return `![The steps of ${name}](${picturePath(name)})`;
}

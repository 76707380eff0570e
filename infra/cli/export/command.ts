/** `etcd-appliance export`: writes the cluster's stack as a Terraform module. */
import { resolve } from 'node:path';
import { name, readOption, region, whole } from '../../../tasks/input/readers.ts';
import { stackNames } from '../../cdk/names.ts';
import { outcomeText, paragraphs } from '../shared/form.ts';
import { type Invocation, jsonText, print, printing, say } from '../shared/invocation.ts';
import { commandLine, refusal, valuesOf } from '../shared/options.ts';
import { refuseForeignFolder, writeFolder } from './folder.ts';
import { terraformModule } from './module.ts';
import { type ExportOptions, planExport } from './plan.ts';

const usage = `Usage: ${commandLine('export')} --out FOLDER [options]

Writes a Terraform module for the settings in cdk.json: the template of the stack, its assets, and main.tf. Applying it
needs neither Node nor cdk bootstrap, and aws cloudformation can deploy the same files. It calls no AWS API.

  --out FOLDER      a new or empty folder, or an earlier export of this cluster
  --subnets N       number of subnets that the module takes   (those of subnetIds, or zones)
  --cdk-json FILE   file with the settings                    (cdk.json)
  --json            prints the folder, the stack and the files as JSON
  --help            prints this text

Terraform cannot bring back a deleted cluster. These options write the files with which aws cloudformation can:

  --bring-back      the stack takes over the table and the bucket that stayed
  --account ID      account of the deleted cluster
  --region NAME     its region

See docs/terraform.md.
`;

/** Two in each of six zones, while the members move to other subnets. */
const mostSubnets = 12;
const account = name(/^\d{12}$/, 'the id of an AWS account, 12 digits', (id) => id.replaceAll('-', ''));

export function parse(args: readonly string[]): Invocation {
  const values = valuesOf(commandLine('export'), args, {
    out: { type: 'string' },
    subnets: { type: 'string' },
    'cdk-json': { type: 'string' },
    json: { type: 'boolean' },
    'bring-back': { type: 'boolean' },
    account: { type: 'string' },
    region: { type: 'string' },
  });
  if (values.help) return printing(usage);
  if (!values.out) throw refusal('--out is missing; name the folder of the module, such as --out etcd');
  const folder = resolve(values.out);
  const options: ExportOptions = {
    cdkJson: values['cdk-json'] ?? 'cdk.json',
    subnets: values.subnets === undefined ? null : readOption('--subnets', whole(1, mostSubnets), values.subnets),
    returnsTo: placeOfReturn(values),
  };
  return { run: () => runExport(folder, options, values.json ?? false) };
}

function placeOfReturn(values: { 'bring-back'?: boolean; account?: string; region?: string }) {
  if (!values['bring-back']) {
    const given = (['account', 'region'] as const).find((option) => values[option] !== undefined);
    if (given === undefined) return null;
    throw refusal(
      `--${given} is only for --bring-back. A module gets its account and region from Terraform's provider`,
    );
  }
  if (values.account === undefined || values.region === undefined)
    throw refusal(
      '--bring-back needs --account and --region, because CloudFormation only imports a bucket whose name is text in the template',
    );
  return {
    account: readOption('--account', account, values.account),
    region: readOption('--region', region, values.region),
  };
}

async function runExport(folder: string, options: ExportOptions, asJson: boolean): Promise<number> {
  const plan = planExport(options);
  const stack = stackNames.home(plan.settings.cluster);
  refuseForeignFolder(folder, plan.marker);
  say(`Synthesizing the stack ${stack} from ${options.cdkJson}. This can take a minute.`);
  // Loading the CDK takes seconds, so the refusals come first.
  const { synthesizeExport } = await import('./synthesis.ts');
  const synthesized = synthesizeExport(plan);
  for (const warning of synthesized.warnings) say(`Warning: ${warning}`);
  const module = plan.marker.purpose === 'module' ? terraformModule(plan, synthesized) : null;
  const written = writeFolder(folder, plan, synthesized, module);
  if (asJson) return print(jsonText({ folder, stack, written }));
  const next =
    module === null
      ? 'Deploy it with aws cloudformation: docs/terraform.md#bring-a-deleted-cluster-back'
      : 'Commit the folder, and use it as the source of a module: docs/terraform.md';
  const details = paragraphs(['Files:', ...written.map((path) => `  ${path}`)], [next]);
  return print(outcomeText({ details, result: `Exported: the stack ${stack} to ${folder}.` }));
}

/** Parses the options of `etcd-appliance selftest`. */

import { name, readOption, region as regionName } from '../../../tasks/input/readers.ts';
import { usualCdkJson } from '../../package/packaged.ts';
import { accountOf } from '../shared/clusterLocation.ts';
import { yesOption } from '../shared/confirm.ts';
import { refusal, valuesOf } from '../shared/options.ts';
import { selftestName } from './names.ts';

/** What the cluster has beside the usual. */
export interface Variant {
  readonly loadBalancer: boolean;
  readonly secondRegion: string | null;
  /** An existing VPC. */
  readonly vpcId: string | null;
}

export interface SelftestOptions extends Variant {
  readonly yes: boolean;
  readonly local: boolean;
  readonly profile: string | null;
  readonly region: string | null;
  readonly cdkJson: string;
  readonly report: string | undefined;
  /** Cluster of an earlier run, which is only deleted. */
  readonly cleanUp: string | undefined;
}

export const usage = `Usage: npx etcd-appliance selftest [options]

Proves the product in your AWS account, with a cluster of three members under a name of its own. It tries a client
with auth, a maintenance window, an upgrade, three failures and a restore, and measures AWS. Then it deletes everything,
and writes a report. It names account, time and cost, and asks first. See docs/accounts.md#selftest.

  --profile NAME         profile of the AWS configuration                 (AWS_PROFILE)
  --region NAME          region of the cluster                            (AWS_REGION, or the profile's)
  --load-balancer        adds a network load balancer
  --second-region NAME   migrates one member to this region
  --vpc ID               uses this existing VPC, and changes nothing of it (a new VPC)
  --yes                  does not ask. Required without a terminal
  --report FILE          file for the report                              (.local/selftests/NAME.md)
  --cdk-json FILE        file with your preset and account's settings     (cdk.json)
  --clean-up NAME        only deletes what a killed run has left, such as selftest-1a2b3c4d
  --local                uses a local AWS on this machine instead of an account
  --help                 shows this text

--second-region excludes --load-balancer and --vpc.
Exit code: 0 passed, 1 failed, 2 refused, 130 interrupted.
`;

/** Options, each with those that it excludes. */
const excluded = {
  local: ['profile', 'region', 'clean-up', 'vpc'],
  'clean-up': ['report', 'load-balancer', 'second-region', 'vpc'],
  // A cluster in two regions has no load balancer, and its connection would add routes to an existing VPC.
  'second-region': ['load-balancer', 'vpc'],
} as const;

const vpcId = name(/^vpc-[0-9a-f]{8,17}$/, 'the id of a VPC, vpc-...');

/** Returns null if the usage text is requested. Throws `InvalidInput`, with the option and the allowed values. */
export function parseSelftestOptions(args: readonly string[]): SelftestOptions | null {
  const values = valuesOf('npx etcd-appliance selftest', args, {
    profile: { type: 'string' },
    region: { type: 'string' },
    'load-balancer': { type: 'boolean' },
    'second-region': { type: 'string' },
    vpc: { type: 'string' },
    ...yesOption,
    report: { type: 'string' },
    'cdk-json': { type: 'string' },
    'clean-up': { type: 'string' },
    local: { type: 'boolean' },
  });
  if (values.help) return null;
  const { yes = false, local = false, report } = values;
  for (const [option, value] of Object.entries(values))
    if (value === '') throw refusal(`--${option} is empty; set it to a value, or omit it`);
  const { profile, region } = accountOf(values);
  // The name of the stack is accepted too.
  const cleanUp = values['clean-up']?.replace(/^etcd-/, '');
  if (cleanUp !== undefined && !selftestName.test(cleanUp))
    throw refusal(`--clean-up is '${values['clean-up']}'; allowed: the name of a selftest, such as selftest-1a2b3c4d`);
  for (const [option, others] of Object.entries(excluded)) {
    const other = others.find((one) => option in values && one in values);
    if (other !== undefined) throw refusal(`--${option} and --${other} exclude each other`);
  }
  const variant: Variant = {
    loadBalancer: values['load-balancer'] ?? false,
    secondRegion:
      values['second-region'] === undefined ? null : readOption('--second-region', regionName, values['second-region']),
    vpcId: values.vpc === undefined ? null : readOption('--vpc', vpcId, values.vpc),
  };
  const cdkJson = values['cdk-json'] ?? usualCdkJson();
  return { yes, local, profile, region, cdkJson, report, cleanUp, ...variant };
}

/** The setting `adopt` for a cluster of `npm start`: a rehearsal with an old cluster that runs on this machine. */
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { commandFor } from '../../cli/shared/clusterLocation.ts';
import { refusal } from '../../cli/shared/options.ts';
import type { LocalAws } from '../aws/localAws.ts';
import { account, homeRegion } from '../aws/place.ts';
import { ensureSecret } from '../aws/secrets/index.ts';
import type { Endpoints } from './endpoints.ts';
import type { SettingValues } from './localUse.ts';
import type { StartOptions } from './options.ts';

/** The start creates it empty: the stack needs its ARN before the operator can reach the local AWS. */
const oldSecret = {
  Name: 'old-etcd',
  ARN: `arn:aws:secretsmanager:${homeRegion}:${account}:secret:old-etcd-000000`,
} as const;

const loopbackBlock = '127.0.0.0/8';

/**
 * Returns the options with the local form of `adopt` among those of `--set`, so that the folder keeps it. The value in
 * cdk.json only applies to a new cluster, and only if it is not meant for AWS.
 * @throws Fault `InvalidInput`
 */
export function withLocalAdoption(options: StartOptions, ofCdkJson: SettingValues, isNew: boolean): StartOptions {
  const { set = {}, unset = [], legacy } = options;
  const usesFile = isNew && legacy === undefined && !('adopt' in set) && !unset.includes('adopt');
  const endpoints = listEndpoints(usesFile ? ofCdkJson.adopt : set.adopt);
  // The check of the settings refuses a value of --set without endpoints.
  if (endpoints.length === 0) return options;
  const remote = endpoints.find((url) => !isLoopback(url));
  if (remote !== undefined && usesFile) return options;
  if (remote !== undefined)
    throw refusal(
      `--set adopt has the endpoint ${remote}; allowed: URLs of this machine, such as https://127.0.0.2:2379. Local members must not join a cluster that is in use`,
    );
  if (legacy !== undefined) throw refusal('--legacy and --set adopt exclude each other; give one of them');
  const tls = endpoints.some((url) => /^https/i.test(url));
  // With only this block, the preflight also refuses remote members behind a forwarded port.
  const adopt = { endpoints, cidrs: [loopbackBlock], ...(tls && { secretArn: oldSecret.ARN }) };
  return { ...(isNew && !('tls' in set) && { tls }), ...options, set: { ...set, adopt } };
}

function listEndpoints(adopt: unknown): readonly string[] {
  const { endpoints = [] } = (adopt ?? {}) as { readonly endpoints?: unknown };
  return [endpoints].flat().flatMap((one) =>
    String(one)
      .split(',')
      .map((url) => url.trim()),
  );
}

function isLoopback(url: string): boolean {
  return /^(localhost|127(\.\d+){3})$/.test(URL.parse(url)?.hostname ?? '');
}

/** The preflight refuses a stack that allows no client. */
export function selectFurtherSettings({ adopt }: SettingValues): SettingValues {
  return adopt === undefined ? {} : { clientCidrs: [loopbackBlock] };
}

export function ensureOldSecret({ context }: LocalAws, { adopt }: SettingValues): void {
  if (adopt !== undefined) ensureSecret(context, oldSecret);
}

/**
 * Returns what the start prints while the instances wait for an adoption, also for that of `--legacy`; otherwise nothing.
 * @param data the folder as it was typed
 */
export function describeAdoption(settings: SettingValues, reached: Omit<Endpoints, 'members'>, data: string): string[] {
  const { adopt, legacyNames } = settings as Pick<ClusterSettings, 'adopt' | 'legacyNames'>;
  if (adopt === undefined) return [];
  const { dns, awsEndpoint, region, credentials, localEndpoints } = reached;
  return [
    legacyNames
      ? `Clients of the old cluster use the name etcd-server.${legacyNames.domain} at the DNS server ${dns.address}:${dns.port}.`
      : `The instances wait to adopt the cluster at ${adopt.endpoints.join(', ')}.`,
    ...(adopt.secretArn === undefined
      ? []
      : [
          `The secret ${oldSecret.Name} needs its CA: see docs/adopting.md#rehearse. For the AWS CLI:`,
          `export AWS_ENDPOINT_URL=${awsEndpoint} AWS_DEFAULT_REGION=${region} AWS_ACCESS_KEY_ID=${credentials.accessKeyId} AWS_SECRET_ACCESS_KEY=${credentials.secretAccessKey}`,
        ]),
    `To adopt it, use the page, or begin with: ${commandFor({ data }, 'adopt', '--dry-run')}`,
    `Once the new members have joined, applications can use ${localEndpoints?.join(',')}.`,
  ];
}

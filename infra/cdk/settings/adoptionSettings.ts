/** The settings for the adoption of a running cluster. */
import { isIPv4 } from 'node:net';
import * as v from 'valibot';
import { domainName, zoneId } from '../../../tasks/input/readers.ts';
import { ipv4Blocks, type Knows, names, orToken, resource, setting } from './settingFields.ts';
import { isToken } from './tokens.ts';

const url = 'a client URL with its port, such as http://10.0.1.5:2379';
const urls = 'a list of 1 to 9 client URLs, all with http or all with https';

const endpoint = v.pipe(
  resource(/^https?:\/\/[a-z0-9.-]+:\d{1,5}\/?$/i, url, (text) =>
    text.replace(/^https?/i, (scheme) => scheme.toLowerCase()),
  ),
  v.check((text) => (isToken(text) ? /^https?:/.test(text) : URL.canParse(text)), `${url}, whose scheme is text`),
);

const adopt = v.pipe(
  v.strictObject({
    endpoints: v.pipe(
      names(endpoint, urls),
      v.check((all) => all.length <= 9 && new Set(all.map((one) => one.split(':')[0])).size === 1, urls),
    ),
    stack: v.optional(resource(/^[a-zA-Z][a-zA-Z0-9-]{0,127}$/, 'the name of a CloudFormation stack')),
    group: v.optional(resource(/^[\w.=@+-]{1,255}$/, 'the name of an Auto Scaling group')),
    cidrs: v.optional(ipv4Blocks, []),
    secretArn: v.optional(
      resource(
        /^arn:aws[a-z-]*:secretsmanager:[a-z0-9-]+:\d{12}:secret:[\w/+=.@-]+-[a-zA-Z0-9]{6}$/,
        'the complete ARN of a secret, which ends with a dash and six characters',
      ),
    ),
  }),
  v.check(
    ({ endpoints, cidrs }) => !endpoints.some(isToken) || cidrs.length > 0,
    'endpoints with tokens only together with cidrs, because the addresses of the old members are unknown',
  ),
  v.check(({ stack, group }) => stack === undefined || group === undefined, 'a stack or a group, but not both'),
  v.check(
    ({ endpoints, secretArn }) => endpoints.some((one) => one.startsWith('https')) === (secretArn !== undefined),
    'https endpoints with a secretArn, or http endpoints without one',
  ),
);

const legacyNames = v.strictObject({
  domain: orToken(domainName),
  hostedZoneId: orToken(zoneId),
});

export const adoptionFields = {
  adopt: setting(
    adopt,
    'The instances form no cluster, and wait until AdoptCluster [takes over a running one](adopting.md): `{"endpoints": ["http://10.0.1.5:2379"], "stack": "etcd-cluster-release"}`. `stack` or `group` names the Auto Scaling group of the old instances, `cidrs` old members that are not in `endpoints`, and `secretArn` the CA and credentials of a cluster with TLS. `etcdVersion` and `tls` are those of the old cluster. Default: a new cluster',
  ),
  legacyNames: setting(
    legacyNames,
    'The agents keep the DNS names of an adopted STUPS appliance up to date: `{"domain": "release.example.org", "hostedZoneId": "Z..."}`. Default: no other names',
  ),
};

type Adopt = v.InferOutput<typeof adopt>;

/** Returns the IPv4 blocks from which old members connect. */
export function oldMemberBlocks({ endpoints, cidrs }: Adopt): readonly string[] {
  const addresses = endpoints
    .flatMap((one) => (isToken(one) ? [] : new URL(one).hostname))
    .filter((host) => isIPv4(host));
  return [...new Set([...addresses.map((address) => `${address}/32`), ...cidrs])];
}

/** Returns the settings of an adoption as a property of a custom resource. */
export function adoptionProperty({ adopt, legacyNames }: Combined): { readonly Adoption?: string } {
  return adopt || legacyNames ? { Adoption: JSON.stringify({ adopt, legacyNames }) } : {};
}

interface Combined {
  readonly cluster: string;
  readonly hostedZone: { readonly name: string };
  readonly adopt?: Adopt | undefined;
  readonly legacyNames?: v.InferOutput<typeof legacyNames> | undefined;
  readonly regions?: unknown;
  readonly restoreFrom?: unknown;
}

/** Yields the settings that contradict those of an adoption, as the checks of contradictions.ts do. */
export function* findAdoptionProblems(settings: Combined, knows: Knows): Generator<string> {
  const other = (['regions', 'restoreFrom'] as const).find((name) => settings[name] !== undefined);
  if (settings.adopt !== undefined && other !== undefined)
    yield `adopt and ${other} are both set; allowed: one of them. Add a second region after the adoption`;
  const own = `${settings.cluster}.${settings.hostedZone.name}`;
  if (knows('cluster', 'hostedZone') && settings.legacyNames?.domain === own)
    yield `legacyNames.domain is ${own}, the domain of the new members; allowed: another name in cluster or hostedZone`;
}

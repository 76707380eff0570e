/**
 * The cluster's certificate authority: KMS keys, and the functions that sign with them: for instances, for services,
 * and for operators and RotateCertificateAuthority. All have the same role, which is the only one that may use the keys.
 */
import { Fn, type Stack, Tags } from 'aws-cdk-lib';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { CfnAlias } from 'aws-cdk-lib/aws-kms';
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { clusterDomain } from '#model/dns/dnsRecords.ts';
import { authorityPartition } from '#model/record/authorityRecord.ts';
import { keptGenerations } from '../../../tasks/certificates/decide/authority.ts';
import type { CustomResources } from '../customResources/customResources.ts';
import { certifierName, clientCertifierName, memberRoleName, signerRoleName, signerTag } from '../names.ts';
import { suffixOf } from '../operations/authorityKeys.ts';
import { clientAliases } from '../operations/clientCertificates.ts';
import { createFunction, type FunctionDefaults } from '../operations/functions.ts';
import { allowing, type Grant, itemsOf, joined, type Resources } from '../operations/grants.ts';
import { grantOf } from '../operations/permissions.ts';
import type { Settings } from '../settings/settings.ts';

export interface CertificateProps {
  readonly settings: Settings;
  readonly create: CustomResources;
  readonly functions: FunctionDefaults;
  readonly zoneName: string;
  /** DNS name that the members' certificates also contain. */
  readonly loadBalancerName: string | undefined;
  readonly resources: Resources;
  /** The same resources by their names. */
  readonly atHome: Resources;
  /** ARNs of the keys that the deployment has created, the oldest first. */
  readonly keys: readonly string[];
}

export interface Signers {
  /** For operators and RotateCertificateAuthority. */
  readonly signer: LambdaFunction;
  /** For instances, which invoke it by its name. */
  readonly certifier: LambdaFunction;
  /** For services: see operations/clientCertificates.ts. */
  readonly clientAlias: (name: string) => string;
}

export function createCertificateAuthority(scope: Stack, props: CertificateProps): Signers {
  const { settings, resources, functions } = props;
  const { cluster, certificateAuthorityGeneration: generation } = settings;
  const chosen = chooseKeys(props, generation);
  const keys = props.keys.map((_, index) => Fn.select(index, Fn.split(',', chosen)));
  for (const [index, one] of keptGenerations(generation).entries()) {
    const suffix = suffixOf(one);
    const aliasName = `alias/etcd-${cluster}-certificate-authority${suffix && `-${suffix}`}`;
    new CfnAlias(scope, `CertificateAuthorityAlias${suffix}`, { aliasName, targetKeyId: keys[index] ?? '' });
  }
  const shared = {
    ...functions,
    timeoutSeconds: 60,
    environment: {
      CLUSTER: cluster,
      TABLE: resources.table.tableName,
      REGIONS: resources.regions.join(),
      CERTIFICATE_KEYS: chosen,
      CERTIFICATE_GENERATION: String(generation),
      CERTIFICATE_DAYS: String(settings.certificateDays),
    },
  };
  const signer = createFunction(scope, 'SignCertificates', {
    ...shared,
    handler: 'certificates/index.signCertificates',
    description: `etcd ${cluster}: signs certificates of clients`,
    role: new Role(scope, 'SignCertificatesRole', {
      roleName: signerRoleName(cluster, scope.region),
      assumedBy: new ServicePrincipal('lambda.amazonaws.com'),
      description: `etcd ${cluster}: signs certificates`,
    }),
    grant: signing(keys, resources),
  });
  Tags.of(signer).add(signerTag, cluster);
  const certifier = createFunction(scope, 'CertifyInstance', {
    ...shared,
    role: signer.role,
    functionName: certifierName(cluster),
    handler: 'certificates/index.certifyInstance',
    description: `etcd ${cluster}: signs the certificates of its instances`,
    environment: {
      ...shared.environment,
      DOMAIN: clusterDomain(cluster, props.zoneName).slice(0, -1),
      INSTANCE_ROLES: memberSessions(resources),
      ...(props.loadBalancerName !== undefined && { LOAD_BALANCER: props.loadBalancerName }),
    },
    grant: joined(grantOf('describeInstances', resources), grantOf('describeGroup', resources)),
  });
  const clientAlias = clientAliases(scope, cluster, () =>
    createFunction(scope, 'CertifyClient', {
      ...shared,
      role: signer.role,
      functionName: clientCertifierName(cluster),
      handler: 'certificates/index.certifyClient',
      description: `etcd ${cluster}: signs the certificates of services`,
      grant: joined(),
    }),
  );
  return { signer, certifier, clientAlias };
}

/**
 * Returns the ARNs of the keys to use, separated by commas: a cluster whose stack was deleted returns with its former
 * keys. The custom resource fails a deployment that would remove a key in use. CloudFormation then rolls back, because
 * it deletes removed resources last.
 */
function chooseKeys({ create, resources, atHome, keys }: CertificateProps, generation: number): string {
  const resource = create('AuthorityKeys', {
    // `Table` makes CloudFormation create this resource after the table.
    properties: { Keys: keys.join(), Generation: String(generation), Table: resources.table.tableName },
    grant: itemsOf(authorityPartition(atHome.cluster), atHome.table, 'dynamodb:GetItem'),
  });
  return resource.getAtt('Keys').toString();
}

/**
 * Permissions of the signer: the keys, this cluster's record, and the record of the authority, which no other role
 * may write.
 */
function signing(keys: readonly string[], { table, cluster }: Resources): Grant {
  return joined(
    allowing({ actions: ['kms:Sign', 'kms:GetPublicKey'], resources: [...keys] }),
    itemsOf(cluster, table, 'dynamodb:GetItem', 'dynamodb:PutItem', 'dynamodb:UpdateItem'),
    itemsOf(authorityPartition(cluster), table, 'dynamodb:GetItem', 'dynamodb:PutItem', 'dynamodb:Query'),
  );
}

/** Returns `arn:PARTITION:sts::ACCOUNT:assumed-role/ROLE` for each region, the prefix of the role sessions' ARNs. */
function memberSessions({ cluster, regions, scope }: Resources): string {
  return regions
    .map((region) =>
      scope.formatArn({
        service: 'sts',
        region: '',
        resource: 'assumed-role',
        resourceName: memberRoleName(cluster, region),
      }),
    )
    .join();
}

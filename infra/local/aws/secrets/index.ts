/**
 * Secrets Manager: secrets with one text value, which are named by their complete ARN. Not supported: names and partial
 * ARNs, binary values, earlier versions, rotation, KMS keys, resource policies.
 */
import { randomBytes } from 'node:crypto';
import { documents } from '../wire/documents.ts';
import { AwsError, type LocalContext, type Service } from '../wire/service.ts';

interface Secret {
  readonly ARN: string;
  readonly Name: string;
  readonly SecretString: string;
}

export function createSecrets({ database, region, account }: LocalContext): Service {
  const secrets = documents<Secret>(database, 'secrets');

  function find(arn: string): Secret {
    const secret = secrets.get(arn);
    if (secret !== null) return secret;
    throw new AwsError('ResourceNotFoundException', "Secrets Manager can't find the specified secret.");
  }

  function put(secret: Secret): Omit<Secret, 'SecretString'> {
    secrets.put(secret.ARN, secret);
    return { ARN: secret.ARN, Name: secret.Name };
  }

  return {
    name: 'secretsmanager',
    operations: {
      CreateSecret({ Name, SecretString }: Omit<Secret, 'ARN'>) {
        const ARN = `arn:aws:secretsmanager:${region}:${account}:secret:${Name}-${randomBytes(3).toString('hex')}`;
        return put({ ARN, Name, SecretString });
      },
      PutSecretValue: ({ SecretId, SecretString }: { SecretId: string; SecretString: string }) =>
        put({ ...find(SecretId), SecretString }),
      GetSecretValue: ({ SecretId }: { SecretId: string }) => find(SecretId),
    },
  };
}

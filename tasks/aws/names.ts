/** Checks whether a resource name is in use in the account. */
import { DescribeTableCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { GetRoleCommand, IAMClient } from '@aws-sdk/client-iam';
import { GetBucketLocationCommand, S3Client } from '@aws-sdk/client-s3';
import { inOwnRegion } from './clients.ts';

const dynamodb = inOwnRegion(() => new DynamoDBClient({}));
const iam = inOwnRegion(() => new IAMClient({}));
const s3 = inOwnRegion(() => new S3Client({}));

export function hasTable(TableName: string): Promise<boolean> {
  return isThere(dynamodb().send(new DescribeTableCommand({ TableName })), 'ResourceNotFoundException');
}

export function hasRole(RoleName: string): Promise<boolean> {
  return isThere(iam().send(new GetRoleCommand({ RoleName })), 'NoSuchEntityException');
}

export function hasBucket(Bucket: string): Promise<boolean> {
  return isThere(s3().send(new GetBucketLocationCommand({ Bucket })), 'NoSuchBucket');
}

async function isThere(asked: Promise<unknown>, absent: string): Promise<boolean> {
  try {
    await asked;
    return true;
  } catch (error) {
    if ((error as Error).name === absent) return false;
    throw error;
  }
}

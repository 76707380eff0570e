/** Replaces the references of a template with values that are at least as long as those of AWS. */
import { evaluate } from '../../../../infra/local/aws/cloudformation/intrinsics.ts';
import type { Template } from '../synthesized.ts';

const id = 'i'.repeat(36);
const arn = (service: string, rest: string) => `arn:aws:${service}:ap-southeast-7:123456789012:${rest}`;

function standIn({ Resources }: Template, logicalId: string): string {
  const { Type = '', Properties = {} } = Resources[logicalId] ?? {};
  if (Type.endsWith('Bucket')) return `arn:aws:s3:::${Properties.BucketName}`;
  if (Type.endsWith('Table')) return arn('dynamodb', `table/${Properties.TableName}`);
  if (Type.endsWith('StateMachine')) return arn('states', `stateMachine:${Properties.StateMachineName}`);
  return Type.endsWith('HostedZone') ? id : arn('lambda', `function:${'n'.repeat(64)}`);
}

export function withValues(template: Template): Template {
  const pseudo = {
    'AWS::Partition': 'aws',
    'AWS::URLSuffix': 'amazonaws.com',
    'AWS::StackId': arn('cloudformation', `stack/etcd-${'n'.repeat(28)}/${id}`),
  };
  const reference = (logicalId: string) => standIn(template, logicalId);
  const scope = { pseudo, parameters: {}, zones: [], reference, attribute: reference, imported: reference };
  // Values such as the ARNs of the authority's keys are selected from one attribute.
  const selected = (_key: string, value?: { 'Fn::Select'?: readonly unknown[] }) =>
    value?.['Fn::Select'] === undefined ? value : reference('');
  const Resources = JSON.parse(JSON.stringify(template.Resources), selected);
  return { ...template, Resources: evaluate(Resources, scope) as Template['Resources'] };
}

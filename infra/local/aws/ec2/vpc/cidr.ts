/** Checks IPv4 ranges as EC2 does. Pure. */
import { findEnclosingBlock } from '../../../../../tasks/input/ipv4Blocks.ts';
import { AwsError } from '../../wire/service.ts';

/** Throws AwsError with EC2's message for an invalid range. Returns the range with cleared host bits, as EC2 does. */
export function canonicalCidr(text: string, parameter: string): string {
  const block = findEnclosingBlock(text);
  if (block !== null) return block;
  const message = `Value (${text}) for parameter ${parameter} is invalid. This is not a valid CIDR block.`;
  throw new AwsError('InvalidParameterValue', message);
}

import type { Aws } from '../../../../agent/clients/aws/aws.ts';
import { partly } from '../../../partly.ts';

/** Returns an AWS whose calls of all services go to one function. */
export function awsWith(call: (service: string, operation: string, input: never) => Promise<unknown>, nowMs = () => 0) {
  return Object.assign(partly<Aws>({ nowMs }), { call });
}

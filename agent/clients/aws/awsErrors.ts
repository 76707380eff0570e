/** The errors of calls to AWS. */

import { canFailurePass } from '#model/reports/failedCalls.ts';
import type { FaultName } from '#model/reports/faults.ts';

/** An error response of AWS; `code` is AWS's error code. */
export class AwsCallError extends Error {
  override readonly name = 'AwsCallError';
  readonly code: string;
  readonly $metadata: SdkError['$metadata'];

  /** @param operation service and action, for the message; null if the caller adds it */
  constructor(code: string, message: string, operation: string | null = null, $metadata?: SdkError['$metadata']) {
    super(operation === null ? `${code}: ${message}` : `${operation}: ${code}: ${message}`);
    this.code = code;
    this.$metadata = $metadata;
  }
}

/** The outcome of a call is unknown. Its `code` tells a restore that the data is not at fault. */
export class NoAnswer extends Error {
  override readonly name = 'NoAnswer';
  readonly code = 'NoAnswer';
}

/** Returns whether an error, or its cause, is a failed call to AWS that can succeed later. No error of etcd is one. */
export function isPassingAwsError(error: unknown): boolean {
  if (error instanceof AwsCallError || error instanceof NoAnswer) return canFailurePass(error);
  if (typeof error !== 'object' || error === null) return false;
  const { name, cause } = error as Error;
  return name === ('AwsUnavailable' satisfies FaultName) || isPassingAwsError(cause);
}

interface SdkError extends NodeJS.ErrnoException {
  /** Only errors that the SDK has read from a response have it. */
  readonly $fault?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
  /** Of XML services. The SDK's name can differ from it. */
  readonly Code?: string;
  /** Route 53 can reject a batch with these, and without a code (API reference: ChangeResourceRecordSets). */
  readonly Messages?: { readonly Message?: string | readonly string[] };
}

/**
 * Translates an error of the SDK.
 * @param operation service and action, for the message
 */
export function translateSdkError(operation: string, error: SdkError): Error {
  const { $fault, $metadata, Code, Messages, name, message, code } = error;
  const status = $metadata?.httpStatusCode;
  if (Messages?.Message) return new AwsCallError('InvalidChangeBatch', [Messages.Message].flat().join('; '), operation);
  if ($fault)
    return new AwsCallError(Code ?? (name === 'Unknown' ? `HTTP ${status}` : name), message, operation, $metadata);
  if (status === undefined) return new NoAnswer(`${operation}: ${message || code}`, { cause: error });
  // The parser's message can quote the body, which can be a secret.
  const why = 'the response is damaged or incomplete';
  return status < 300
    ? new NoAnswer(`${operation}: ${why}`)
    : new AwsCallError(`HTTP ${status}`, why, operation, $metadata);
}

/** Finds out whether the account allows a function of a size. Lambda has no call that returns these limits. */
import { LambdaClient, UpdateFunctionConfigurationCommand } from '@aws-sdk/client-lambda';
import { describeError } from '../../agent/host/errors.ts';
import { inOwnRegion } from './clients.ts';

const client = inOwnRegion(() => new LambdaClient({}));

/**
 * Tries to give this function the size, so call it only in a stack that is about to be deleted.
 * @returns the message with which Lambda refuses the size. Null after any other answer
 */
export async function trySize(memoryMiB: number, storageMiB: number): Promise<string | null> {
  const size = { MemorySize: memoryMiB, EphemeralStorage: { Size: storageMiB } };
  const command = new UpdateFunctionConfigurationCommand({
    FunctionName: process.env.AWS_LAMBDA_FUNCTION_NAME,
    ...size,
  });
  return client()
    .send(command)
    .then(
      () => null,
      (error: Error) =>
        /(MemorySize|EphemeralStorage).*failed to satisfy constraint/i.test(describeError(error))
          ? describeError(error)
          : null,
    );
}

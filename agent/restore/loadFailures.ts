/**
 * Tells a fault of restored data from one of the machine. Only the first makes a restore choose other data: a timeout,
 * or a lack of memory or space, is no evidence of damage.
 */
import { classifyExit, findExitReason } from '#model/process/exits.ts';
import { redact } from '#model/reports/logLines.ts';

/** The data is damaged, or etcd cannot start with it. */
export class NotLoaded extends Error {
  override readonly name = 'NotLoaded';
}

/** etcd has exited for a reason that says nothing about its data. */
export class MachineUnfit extends Error {
  override readonly name = 'MachineUnfit';
}

/** etcd was killed, or has not loaded its data in time. Unlike after `MachineUnfit`, another attempt can succeed. */
export class LoadUnfinished extends Error {}

/** Messages of Go's runtime and of the kernel. */
const shortage =
  /.{0,200}(no space left on device|disk quota exceeded|out of memory|cannot allocate memory|too many open files|failed to create new OS thread|address already in use|input\/output error)/i;
/** From this code on, `timeout` reports its own limit, a program that it cannot run, or a signal (coreutils: timeout). */
const firstCodeOfTimeout = 124;

/**
 * Returns the error for an etcd that has exited by itself.
 * @param output the end of its log
 */
export function explainExit(version: string, exitCode: number, output: string): NotLoaded | MachineUnfit {
  const [lack] = shortage.exec(redact(output)) ?? [];
  const reason = lack ?? findExitReason(output) ?? `it exited with the code ${exitCode}`;
  if (lack !== undefined || exitCode >= firstCodeOfTimeout || classifyExit(output) === 'flag')
    return new MachineUnfit(`etcd ${version} cannot run on this machine: ${reason}`);
  return new NotLoaded(`etcd ${version} did not load the restored data: ${reason}`);
}

/** Codes of zlib, and of a read beyond the end of a record. */
const codesOfData = /^(Z_(?!MEM)|ERR_OUT_OF_RANGE|ERR_BUFFER_OUT_OF_BOUNDS)/;

/**
 * Throws an error from unpacking or converting data again, as `NotLoaded` if it shows damage. Errors of the network and
 * the disk have a code, and those of the AWS SDK have metadata.
 */
export function rethrowDamage(error: Error): never {
  const { code, $metadata } = { ...(error.cause as object), ...error } as { code?: unknown; $metadata?: object };
  const isOfMachine = $metadata !== undefined || error.name === 'TimeoutError' || /allocat/i.test(error.message);
  if (isOfMachine || (code !== undefined && !codesOfData.test(String(code)))) throw error;
  throw new NotLoaded(error.message, { cause: error });
}

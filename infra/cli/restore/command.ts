/** `etcd-appliance restore`: reads keys from the archive of a cluster, and can write them to the cluster. */

import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { GetObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { SFNClient } from '@aws-sdk/client-sfn';
import { printableJson } from '#model/reports/usersText.ts';
import { findExecution } from '../executions/start.ts';
import { inCommandWords, planInCommandWords } from '../operations/advice.ts';
import { execute, type Result } from '../operations/execute.ts';
import { failureOutcome } from '../operations/failure.ts';
import { missedBy } from '../operations/missed.ts';
import { effectOf, type Request, requestOf, typedFor, usageOf } from '../operations/request.ts';
import type { Input } from '../operations/table.ts';
import { canAsk, confirm } from '../shared/confirm.ts';
import { outcomeText, paragraphs, planText, wrapped } from '../shared/form.ts';
import { type Invocation, jsonText, print, printing, say } from '../shared/invocation.ts';
import { refusal } from '../shared/options.ts';
import { checkWritable, save } from '../shared/outputFile.ts';
import { type Outputs, output, useForTasks, withCluster } from '../shared/outputs.ts';
import { isForPerson } from '../shared/terminal.ts';
import { bytesText, countText } from '../shared/text.ts';
import { describePut } from './text.ts';
import { describeOrigin, listKeys, type Restored, restoreOutcome, restorePlan, timeBeforeWrites } from './view.ts';

export function parse(args: readonly string[]): Invocation {
  const request = requestOf('restore', args);
  if (request === null) return printing(usageOf('restore'));
  const { machine, input, of, typed } = request;
  for (const option of ['out', 'snapshot'])
    if (typed[option] === '') throw refusal(`--${option} is empty; set it to a file`);
  if ('snapshot' in typed && 'out' in typed) throw refusal('--snapshot and --out exclude each other');
  const file = (typed.snapshot ?? typed.out ?? null) as string | null;
  return { machine, input, run: () => withCluster(of, (outputs) => restore(request, outputs, file)) };
}

/**
 * Runs RestoreKeys and downloads its result. Returns the exit code.
 * @param file null: standard output
 */
async function restore(request: Request, outputs: Outputs, file: string | null): Promise<number> {
  if (file !== null) checkWritable(file);
  useForTasks(outputs);
  const { input, json } = request;
  if (canAsk() && effectOf(request, input) !== false) {
    const planned = await execute({ ...request, input: { ...input, dryRun: true } }, outputs);
    if (planned.status !== 'SUCCEEDED') return showFailure(request, planned, false);
    const context = { cluster: planned.cluster, input, typed: typedFor(request) };
    const plan = restorePlan(planned.output as Restored, context, await readTimeBefore(planned));
    await confirm(planText(planInCommandWords(plan, 'restore', context.typed)));
  }
  const result = await execute(request, outputs);
  if (result.status !== 'SUCCEEDED') return showFailure(request, result, input.put === true || request.watch !== null);
  const restored = result.output as Restored;
  if (file === null && !('keys' in restored)) throw refusal('this execution has written a snapshot: add --out FILE');
  const missed = missedBy('restore', { input, output: result.output as Input, outcome: result.outcome });
  const undone = missed && restored.incomplete ? inCommandWords(missed, 'restore', typedFor(request)) : missed;
  const download = { result, outputs, file };
  if (isForPerson(json)) await showToPerson(request, download, undone);
  else {
    await printForScript(request, download);
    if (undone) say(undone);
  }
  return undone ? 1 : 0;
}

/** Returns a time whose state has no write of this execution. The clock of this machine may be wrong. */
async function readTimeBefore({ execution }: Result): Promise<number> {
  return timeBeforeWrites((await findExecution(new SFNClient({}), execution)).startedAtMs);
}

function showFailure(request: Request, result: Result, mayHaveWritten: boolean): number {
  if (isForPerson(request.json))
    return print(outcomeText(failureOutcome(request, result, mayHaveWritten ? 'failed' : 'refused')), 1);
  if (request.json) print(jsonText(result));
  throw new Error(`${result.error ?? result.status}: ${result.cause ?? 'no cause'}`);
}

interface Download {
  readonly result: Result;
  readonly outputs: Outputs;
  /** Null: standard output. */
  readonly file: string | null;
}

async function open({ result, outputs }: Download): Promise<{ readonly content: Readable; readonly bytes: number }> {
  const place = { Bucket: output(outputs, 'BucketName'), Key: (result.output as Restored).object };
  const { Body, ContentLength = 0 } = await new S3Client({}).send(new GetObjectCommand(place));
  return { content: Body as Readable, bytes: ContentLength };
}

/** @param before is printed before the keys, if they go to standard output */
async function copy(download: Download, before = ''): Promise<void> {
  const { content, bytes } = await open(download);
  if (download.file !== null) return save(content, download.file, bytes);
  if (before !== '') print(before);
  await pipeline(content, process.stdout, { end: false });
}

async function showToPerson(request: Request, download: Download, undone: string | false): Promise<void> {
  const { result, file } = download;
  const restored = result.output as Restored;
  const typed = typedFor(request);
  const wantsValues = file !== null || request.typed.values === true;
  if (wantsValues)
    await copy(download).catch((error: Error) => {
      // The cluster has changed, although the download has failed.
      if (restored.put) say(describePut(restored.put));
      throw error;
    });
  const lists = !wantsValues && restored.put === undefined && 'keys' in restored;
  const listing = lists ? await listKeys((await open(download)).content, restored.keys) : [];
  const warnings = (restored.warnings ?? []).map((warning) => inCommandWords(warning, 'restore', typed));
  const beforeMs = await readTimeBefore(result);
  const ending = { cluster: result.cluster, input: request.input, typed, file, listing, beforeMs };
  const { details = [], result: line } = restoreOutcome({ ...restored, warnings }, ending);
  print(outcomeText({ details: paragraphs(details, undone ? wrapped('', undone) : []), result: line }));
}

async function printForScript({ json, typed }: Request, download: Download): Promise<void> {
  const { result, file } = download;
  const restored = result.output as Restored;
  const { at, put } = restored;
  // The changes to the cluster are reported first, because the download can fail.
  for (const warning of restored.warnings ?? []) say(`Warning: ${warning}`);
  if (put) say(describePut(put));
  // Only a plain read has the values as its purpose. The output of a job that writes keys often ends in a log.
  const printsValues = file === null && (put === undefined || typed.values === true);
  // The keys are not parsed, because the ids of leases have more digits than a JavaScript number.
  if (printsValues || file !== null)
    await copy(download, json ? `${printableJson(result).slice(0, -1)},"content":` : '');
  if (json) print(printsValues ? '}\n' : jsonText({ ...result, ...(file !== null && { file }) }));
  if ('keys' in restored)
    say(`${countText(restored.keys, 'key')} ${describeOrigin(restored)}${file === null ? '' : `, in ${file}`}`);
  else say(`The snapshot of etcd ${restored.etcdVersion} as of ${at} is in ${file} (${bytesText(restored.bytes)})`);
}

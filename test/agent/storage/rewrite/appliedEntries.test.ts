/** Logs that leaders have rewritten, made from a seed. appliedEntries.slow.test.ts has real etcd. */

import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { Entry } from '#storage/protobuf/messages.ts';
import { bytesIn, field, fieldsOf } from '#storage/protobuf/wire.ts';
import { createRenumbering, selectOmitted } from '#storage/rewrite/appliedEntries.ts';
import { parseEntryPlace } from '#storage/wal/records.ts';
import { findNewestSnapshot, surveyLog } from '#storage/wal/survey.ts';
import { newFolder } from '../../../folders.ts';
import { message } from '../../../protobuf.ts';
import { logFile } from '../../logFile.ts';
import { entry, logName, metadata, writeIn } from '../wal/logRecords.ts';

const requests = {
  put: (name: Buffer) => field(4, message([name])),
  transaction: (name: Buffer) => field(6, field(2, name)),
  leaseGrant: (name: Buffer) => field(8, name),
  // Its value and its flag `dir` have the numbers of a put and a deletion.
  bareV2: (name: Buffer) => message([1, Buffer.from('PUT'), name, name, 0]),
  wrappedV2: (name: Buffer) => field(2, message([1, Buffer.from('PUT'), name])),
};
const kinds = Object.keys(requests) as (keyof typeof requests)[];
/** Each leader replaces some of the last entries, and appends its own. */
const leaders = fc.array(fc.tuple(fc.nat(4), fc.array(fc.constantFrom(...kinds), { minLength: 1, maxLength: 6 })), {
  minLength: 1,
  maxLength: 6,
});

test('the new log has no gap, and each final entry but the applied requests for keys', async () => {
  const dataDir = newFolder();
  const property = fc.asyncProperty(leaders, fc.nat(20), async (terms, appliedIndex) => {
    const written: ReturnType<typeof entry>[] = [];
    const final: { kind: string; request: Buffer }[] = [];
    for (const [number, [replaced, appended]] of terms.entries()) {
      final.length = Math.max(0, final.length - replaced);
      for (const kind of appended) {
        const request = requests[kind](Buffer.from(`/${written.length}`));
        written.push(entry(number + 1, final.push({ kind, request }), request));
      }
    }
    writeIn(dataDir, `wal/${logName(0)}`, logFile([metadata, ...written], true));
    const log = await surveyLog(join(dataDir, 'member/wal'), [logName(0)]);
    const omitted = selectOmitted(log, await findNewestSnapshot(dataDir, log), appliedIndex);
    const renumbered = written.flatMap(createRenumbering(log, omitted, { old: 0, new: omitted.size }));

    const needed = final.filter(({ kind }, at) => at >= appliedIndex || !['put', 'transaction'].includes(kind));
    expect(renumbered.map((one) => [parseEntryPlace(one).index, bytesIn(fieldsOf(one.data), Entry.data)])).toEqual(
      needed.map(({ request }, at) => [final.length - needed.length + at + 1, request]),
    );
  });
  await fc.assert(property);
});

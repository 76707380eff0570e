/** Describes what RestoreKeys has changed in the cluster, or would change. Pure. */

import type { KeyList } from '#model/data/restoredKeys.ts';
import { spaceText } from '#model/data/spaceForKeys.ts';
import { decodeUtf8, encodeUtf8, isText, printableJson, quote } from '#model/reports/usersText.ts';
import type { PutKeys } from '../../../agent/protocol/recovery.ts';
import { describeTooLarge, explainSkippedLeases } from '../../../tasks/recovery/decide/keysSummary.ts';
import { countText } from '../shared/text.ts';

export function describePut(put: PutKeys): string {
  const { written, skipped, created, overwritten = 0, unchanged, kept = 0, tooLarge = 0, dryRun } = put;
  const what = dryRun
    ? 'Dry run: no key written to the cluster'
    : `${countText(written, 'key')} written to the cluster`;
  const lines = [`${what}, ${skipped} skipped because they had a lease`];
  if (created === undefined) return lines.join();
  const counts = `${created} created, ${overwritten} overwritten, ${unchanged} unchanged, ${kept} kept with another value`;
  lines.push(dryRun ? `With --put: ${counts}` : counts);
  if (put.transactions) lines.push(`Written in ${countText(put.transactions, 'transaction')}`);
  if (put.space) lines.push(`Space: ${spaceText(put.space)}`);
  lines.push(...(put.warnings ?? []).map((warning) => `Warning: ${warning}`));
  return [
    ...lines,
    ...keyLines(put, 'missing', 'missing', 0),
    ...keyLines(put, 'differs', 'differing', overwritten + kept),
    ...keyLines(put, 'had a lease', 'skippedKeys', skipped),
    ...keyLines(put, 'too large', 'tooLargeKeys', tooLarge),
    ...listRemarks(put),
  ].join('\n');
}

function keyLines(put: PutKeys, label: string, list: KeyList, count: number): readonly string[] {
  const keys = listNamedKeys(put, list);
  const lines = keys.map((key) => `  ${label}: ${isText(key) ? printableJson(decodeUtf8(key)) : quote(key)}`);
  return keys.length > 0 && count > keys.length ? [...lines, `  and ${count - keys.length} more`] : lines;
}

/** Returns the keys that a list of the result names, with one character for each byte. */
export function listNamedKeys(put: PutKeys, list: KeyList): readonly string[] {
  return put[`${list}Base64`]?.map((key) => atob(key)) ?? put[list]?.map(encodeUtf8) ?? [];
}

/** Returns how the skipped keys can return. After a write, the command ends with the advice for large keys. */
export function listRemarks(put: PutKeys): readonly string[] {
  return [explainSkippedLeases(put), put.dryRun ? describeTooLarge(put) : null].filter((one) => one !== null);
}

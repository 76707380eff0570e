/** The words for clients that use the v2 API, or may use it. Pure. */

import type { Finding } from '#model/reports/findings.ts';
import { summarizeNames } from '#model/reports/shortTexts.ts';
import type { V2Use } from '#model/reports/v2Use.ts';
import { toAmend } from '#model/reports/wayOut.ts';

const override = toAmend('turn the API off although its clients then fail', { ignoreV2Clients: true });

/**
 * @param changedKeys null: unknown
 * @param period completes "clients have used the v2 API"
 */
export function describeV2Use(uses: readonly V2Use[], changedKeys: readonly string[] | null, period: string): Finding {
  const counts = uses.map(
    ({ member, requests, watchers }) => `${member} (requests: ${requests}, watchers: ${watchers})`,
  );
  const sentences = [
    `clients have used the v2 API ${period}, on ${counts.join(', ')}`,
    describeChanges(changedKeys),
    'Move these clients to the v3 API, or stop them',
  ];
  return { text: sentences.join('. '), ways: [override] };
}

function describeChanges(keys: readonly string[] | null): string {
  if (keys === null) return 'It is unknown which keys have changed';
  return keys.length === 0 ? 'No key has changed' : `These keys have changed: ${summarizeNames(keys)}`;
}

export function describeUnknownV2Use(reasons: readonly string[]): string {
  return `it is unknown whether clients use the v2 API, which the upgrade would turn off: ${reasons.join('; ')}`;
}

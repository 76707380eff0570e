/** Counts what RestoreKeys does with the keys, and names the first keys of each outcome. */
import { type KeyList, type KeyOutcome, needsWrite } from '#model/data/restoredKeys.ts';
import { type Demand, noDemand, withKey } from '#model/data/spaceForKeys.ts';
import { measureJsonBytes, shortenBytes } from '#model/reports/shortTexts.ts';
import { decodeUtf8, isText } from '#model/reports/usersText.ts';
import { measureLimitFor } from '../../clients/etcd/etcdTransactions.ts';
import type { NamedKeys, PutKeys } from '../../protocol/recovery.ts';
import type { Compared } from './keyWriter.ts';

/** Run Command returns at most 24,000 characters, which four lists share. */
const mostListBytes = 5_000;
/** The operator has to deal with each key that is too large. The other lists are examples. */
const mostKeys: Readonly<Record<KeyList, number>> = { missing: 20, differing: 20, skippedKeys: 20, tooLargeKeys: 200 };

const listOf: Readonly<Record<KeyOutcome, KeyList | null>> = {
  created: 'missing',
  overwritten: 'differing',
  kept: 'differing',
  unchanged: null,
  skipped: 'skippedKeys',
  tooLarge: 'tooLargeKeys',
};

export interface Tally {
  add(key: Compared): void;
  demand(): Demand;
  /** Returns the `--max-request-bytes` with which the keys that are too large can be written; 0: there is none. */
  neededRequestBytes(): number;
  /** Returns no field for an empty list. */
  name(list: KeyList): NamedKeys;
  result(): PutKeys;
}

export function createTally(): Tally {
  const counts = { created: 0, overwritten: 0, unchanged: 0, kept: 0, skipped: 0, tooLarge: 0 };
  const lists = new Map<KeyList | null, { readonly position: number; readonly bytes: string }[]>();
  let demand = noDemand;
  let neededRequestBytes = 0;

  function name(list: KeyList): NamedKeys {
    const first = (lists.get(list) ?? []).toSorted((one, other) => one.position - other.position);
    for (const keys = first.map(({ bytes }) => bytes); keys.length > 0; keys.pop()) {
      const exact = !keys.every(isText) && { [`${list}Base64`]: keys.map((key) => btoa(key)) };
      const named = { [list]: keys.map(decodeUtf8), ...exact };
      if (measureJsonBytes(named) <= mostListBytes) return named;
    }
    return {};
  }

  return {
    add({ restored, outcome, position }) {
      counts[outcome]++;
      if (needsWrite(outcome)) demand = withKey(demand, restored);
      if (outcome === 'tooLarge') neededRequestBytes = Math.max(neededRequestBytes, measureLimitFor(restored));
      const list = listOf[outcome];
      const listed = lists.get(list) ?? [];
      if (list !== null && listed.length < mostKeys[list])
        lists.set(list, [...listed, { position, bytes: shortenBytes(atob(restored.key)) }]);
    },
    demand: () => demand,
    neededRequestBytes: () => neededRequestBytes,
    name,
    result() {
      const { tooLarge, ...others } = counts;
      return {
        written: counts.created + counts.overwritten,
        ...others,
        ...(tooLarge > 0 && { tooLarge }),
        differing: [],
        ...name('differing'),
        ...name('skippedKeys'),
        ...name('tooLargeKeys'),
      };
    },
  };
}

/** A recovery needs a confirmation for each write that a note or the record knows of, and its data lacks. */

import { expect, test } from '@jest/globals';
import type { LogEnd } from '#model/record/logEnd.ts';
import { handler as store } from '../../../tasks/recovery/cluster/storeRecoveredData.ts';
import { planNewestState } from '../../../tasks/recovery/planning/plannedLoss.ts';
import { partly } from '../../partly.ts';
import { at, deny, held, item, lock, ms, one, record, two } from '../localCluster.ts';
import { archive, archived, copyOf, recovering, shortArchive, storeCopies, useLocalArchive } from './localArchive.ts';
import { amendedBy } from './refusals.ts';

useLocalArchive();

const overdue = { [`presence#${two}`]: { overdueWrite: { clusterId: 'c', term: 2, index: 40, atMs: ms(90) } } };
const ofSurvivor = { ...recovering, members: [one] };

/** The archive ends at entry 30, and the log of the only survivor at `lastIndex`. */
async function prepare(lastIndex: number, items: Record<string, object>): Promise<void> {
  await shortArchive();
  await storeCopies([copyOf(one, lastIndex)]);
  await record({ lock, archive: archived, recovering: ofSurvivor, ...items });
}

test.each<[string, number, Record<string, object>]>([
  ['a note has a write after the archive', 25, overdue],
  ['a note has a write after the survivor', 39, overdue],
  [
    'the record has a part that the bucket lacks',
    25,
    { archive: { ...archived, last: { index: 40, term: 2 }, writes: 400, at: at(30) } },
  ],
  [
    'the record has a backup that the bucket lacks',
    25,
    { backup: { last: { archive, clusterId: 'c', raftIndex: 40, at: at(90) } } },
  ],
])('no data is chosen without a confirmation if %s', async (_, lastIndex, items) => {
  await prepare(lastIndex, items);
  await expect(store(held)).rejects.toMatchObject(amendedBy({ confirm: 'etcd' }));
  expect(await item('dormant')).toBeUndefined();
  await record({ recovering: { ...ofSurvivor, acceptsLoss: true } });
  expect(await store(held)).toMatchObject({ loss: expect.stringContaining('are lost') });
});

test('a survivor with the noted write needs none', async () => {
  await prepare(40, overdue);
  expect(await store(held)).not.toHaveProperty('loss');
});

test.each(['acceptsLoss', 'acceptsPossibleLoss'])(
  'notes that cannot be read stop a recovery without %s',
  async (consent) => {
    await prepare(40, { backup: { last: { archive, clusterId: 'c', raftIndex: 10, at: at(0) } } });
    deny('dynamodb', 'Query');
    await expect(store(held)).rejects.toMatchObject(amendedBy({ confirm: 'etcd' }));
    await record({ recovering: { ...ofSurvivor, [consent]: true } });
    expect(await store(held)).toMatchObject({ loss: expect.stringContaining('may be lost'), unknownSince: at(20) });
  },
);

test.each([
  [25, true],
  [39, true],
  [40, false],
])(
  'the plan for a survivor that ends at entry %i predicts the loss of the noted write: %s',
  async (lastIndex, isLost) => {
    await prepare(lastIndex, overdue);
    const logEnds = new Map<string, LogEnd>([[one, { lastTerm: 2, lastIndex }]]);
    const cluster = {
      reports: [],
      recovering: null,
      dormant: null,
      archive: archived,
      serving: {},
      differing: [],
      logEnds,
    };
    const { loss } = await planNewestState(partly({ request: {}, copies: [] }), partly(cluster), []);
    expect(loss).toEqual(isLost ? expect.objectContaining({ isKnown: true }) : null);
  },
);

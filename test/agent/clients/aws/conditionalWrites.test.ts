/** The conditions that keep two agents from harming each other, as the local DynamoDB evaluates them. */
import { expect, test } from '@jest/globals';
import { useLocalTable } from './localTable.ts';

const { recordOf } = useLocalTable();

const position = (id: string, index: number) => ({
  id,
  clusterId: 'c1',
  last: { index, term: 2 },
  bytes: 0,
  writes: 0,
  at: 'now',
});

test('the end of the archive never goes back, and a note of another archive is rejected', async () => {
  const record = recordOf('advancing');
  await record.beginArchive(null, position('first', 10));
  const accepted = [];
  for (const next of [position('first', 20), position('first', 20), position('first', 19), position('other', 30)])
    accepted.push(await record.advanceArchive(next));
  expect(accepted).toEqual([true, true, false, false]);
  expect(await record.read('archive')).toMatchObject(position('first', 20));
});

test('a new archive begins only if no agent has written since the read', async () => {
  const record = recordOf('beginning');
  await record.beginArchive(null, position('first', 10));
  const outdated = await record.read('archive');
  await record.advanceArchive(position('first', 20));
  expect(await record.beginArchive(null, position('second', 30))).toBe(false);
  expect(await record.beginArchive(outdated, position('second', 30))).toBe(false);
  expect(await record.beginArchive(await record.read('archive'), position('second', 30))).toBe(true);
});

test('one of two followers takes over, also the next time and after a slow leader has relieved itself', async () => {
  const [b, c] = [recordOf('taking', 'i-b'), recordOf('taking', 'i-c')];
  for (const takeovers of [1, 2]) {
    const before = await b.read('leadership');
    expect([await b.claimTakeover(before, 'i-a'), await c.claimTakeover(before, 'i-a')]).toEqual([true, false]);
    await b.relieve('i-b');
    expect((await c.read('leadership'))?.takeoverTimesMs).toHaveLength(takeovers);
  }
  expect((await c.relievedMembers()).toSorted()).toEqual(['i-a', 'i-b']);
});

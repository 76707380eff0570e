import { expect, test } from '@jest/globals';
import { anchorsIn, textOf } from './pages.ts';
import { filesOf, runsForEachChange } from './suites.ts';

const files = filesOf('whole');
const page = textOf('docs/internals/evidence.md');

/** Returns the cells of each row in the table below a heading. */
function readTable(heading: string): string[][] {
  const section = page.split(/^## /m).find((text) => text.startsWith(heading)) ?? '';
  const [, , ...rows] = section.match(/^\|.*/gm) ?? [];
  return rows.map((row) => row.split(/ *\| */).slice(1, -1));
}

function listNamedFiles(cell: string): string[] {
  return [...cell.matchAll(/`(test\/[^`]+)`/g)].flatMap(([, name]) =>
    files.filter((file) => file === name || file.startsWith(`${name}.`) || file.startsWith(`${name}/`)),
  );
}

test.each(readTable('Guarantees'))('.ci/run has a test of %s', (_, cell) => {
  const named = listNamedFiles(cell);
  expect(named).not.toEqual([]);
  expect(named.filter((file) => !runsForEachChange(file))).toEqual([]);
});

test('each section of the guarantees has a row', () => {
  const sections = (textOf('docs/guarantees.md').match(/^## .*/gm) ?? []).flatMap(anchorsIn);
  expect(sections).not.toEqual([]);
  const promises = readTable('Guarantees')
    .map(([promise]) => promise)
    .join();
  expect(sections.filter((anchor) => !promises.includes(`guarantees.md#${anchor})`))).toEqual([]);
});

test('the guarantees begin with a table that leads to each of their sections', () => {
  const guarantees = textOf('docs/guarantees.md');
  const [, table = '', notes = ''] = guarantees.split('\n\n');
  expect(table).toMatch(/^\| promise +\| number +\| main condition +\|/);
  const sections = (guarantees.match(/^## .*/gm) ?? []).flatMap(anchorsIn);
  expect(sections.filter((anchor) => !(table + notes).includes(`(#${anchor})`))).toEqual([]);
});

test.each(['Security', 'Other statements'])('the table "%s" says when each of its files runs', (heading) => {
  const proofs = readTable(heading).flatMap(([, cell = '', runs = '']) =>
    listNamedFiles(cell).map((file) => ({ file, runs })),
  );
  expect(proofs).not.toEqual([]);
  expect(proofs.filter(({ file, runs }) => !runs.includes(runsForEachChange(file) ? 'each change' : 'long'))).toEqual(
    [],
  );
});

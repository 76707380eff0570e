import { expect, test } from '@jest/globals';
import { metricsPage } from '../../../infra/manual/metricsPage.ts';
import { generatedPages } from '../../../infra/manual/pages.ts';
import { tablePage } from '../../../infra/manual/tablePage.ts';
import { textOf } from '../../pages.ts';

test.each(Object.entries(generatedPages))('%s is up to date; `npm run docs` writes it', async (path, generate) => {
  expect(textOf(path)).toBe(await generate(path));
});

test.each(['', '  /** The lock. */\n'])('an item whose comment is %j is refused', (comment) => {
  const source = `export interface Items {\n  // Operations\n${comment}  lock: LockRecord;\n}\n`;
  expect(() => tablePage(source)).toThrow('lock: LockRecord; needs the comment');
});

test('a metric without a comment is refused', () => {
  const source = "const memberMetrics = {\n  /** 1 if it leads. */\n  IsLeader: 'Count',\n  HasLeader: 'Count',\n}";
  expect(() => metricsPage(source)).toThrow('HasLeader needs a comment');
});

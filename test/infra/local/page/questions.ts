/** What the first screen of the page answers, and what an operator does there. */
import { expect } from '@jest/globals';
import type { Locator, Page } from 'playwright-core';
import { laptop } from './looks.ts';

const labels = {
  well: 'Cluster health',
  running: 'Operation',
  member: 'Which member is being changed?',
  toDo: 'Must I do something?',
} as const;

export type Answers = Readonly<Partial<Record<keyof typeof labels, RegExp>>>;

/** Returns the text of an element, with the full id for each short name, and the gist of an answer before its words. */
const read = (label: string): string => `(() => {
  const copy = document.querySelector('[aria-label="${label}"]')?.cloneNode(true);
  for (const name of copy?.querySelectorAll('.name') ?? []) name.textContent = name.title;
  return [copy?.dataset.answer, copy?.textContent].filter(Boolean).join('. ');
})()`;

/** Waits for these answers, and expects that each begins in a laptop's window. */
export async function expectAnswers(page: Page, answers: Answers): Promise<void> {
  for (const [question, expected] of Object.entries(answers)) {
    const label = labels[question as keyof typeof labels];
    const readAnswer = () => page.evaluate<string>(read(label));
    const endMs = Date.now() + 300_000;
    let answer = await readAnswer();
    for (; !expected.test(answer) && Date.now() < endMs; answer = await readAnswer()) await page.waitForTimeout(200);
    expect(answer).toMatch(expected);
    const box = await page.locator(`[aria-label="${label}"]`).boundingBox();
    expect([label, (box?.y ?? 0) < laptop.height]).toEqual([label, true]);
  }
}

export const button = (scope: Page | Locator, name: string | RegExp): Locator =>
  scope.getByRole('button', { name, exact: true });

/** Starts what the open form has, after its plan. */
export async function planAndStart(page: Page): Promise<void> {
  await button(page, 'Show the plan').click();
  await button(page, 'Start').click();
}

/** Presses Tab until the element has the focus. */
export async function tabTo(target: Locator): Promise<void> {
  await target.waitFor();
  for (let presses = 0; !(await target.evaluate((element) => element.matches(':focus'))); presses++) {
    expect(presses).toBeLessThan(30);
    await target.page().keyboard.press('Tab');
  }
}

export async function pressByKeyboard(page: Page, name: string | RegExp): Promise<void> {
  await tabTo(button(page, name));
  await page.keyboard.press('Enter');
}

/** Checks how the page looks, in three windows and both colour schemes. The pictures are in test-output/page. */
import axe from 'axe-core';
import type { Page } from 'playwright-core';
import { bundled } from './bundled.ts';

export const laptop = { width: 1366, height: 657 };
const desktop = { width: 1920, height: 1080 };
const phone = { width: 390, height: 844 };
const screenshots = new URL('../../../../test-output/page/', import.meta.url).pathname;

/** Returns the faults in words, and leaves the page in a laptop's window with light colours. */
export async function inspect(page: Page, name: string): Promise<readonly string[]> {
  const layout = await bundled('layout');
  const hasDialog = (await page.locator('dialog').count()) > 0;
  const faults: string[] = [];
  for (const size of [phone, desktop, laptop]) {
    await page.setViewportSize(size);
    await page.screenshot({ path: `${screenshots}${name}-${size.width}.png`, fullPage: size === phone && !hasDialog });
    const checks = size === phone || hasDialog ? ['listOverlaps'] : ['listOverlaps', 'listOutOfSight'];
    const found = await page.evaluate<string[]>(`${layout}; [${checks.map((check) => `...layout.${check}()`)}]`);
    faults.push(...found.map((fault) => `${name} at ${size.width}: ${fault}`));
  }
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme });
    if (colorScheme === 'dark') await page.screenshot({ path: `${screenshots}${name}-dark.png` });
    faults.push(...(await findViolations(page)).map((fault) => `${name} in ${colorScheme}: ${fault}`));
  }
  return faults;
}

async function findViolations(page: Page): Promise<readonly string[]> {
  if (!(await page.evaluate('Boolean(window.axe)'))) await page.evaluate(axe.source);
  // With `preload`, axe would fetch the styles, which the content security policy allows only as styles.
  const found = await page.evaluate<axe.Result[]>(
    `axe.run({ resultTypes: ['violations'], preload: false }).then(({ violations }) => violations)`,
  );
  return found
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(({ id, nodes }) => `${id} in ${nodes.map(({ html }) => html.slice(0, 100)).join(', ')}`);
}

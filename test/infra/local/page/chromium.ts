/** Opens the page in Chromium, with executions that the test advances. */
import { mkdirSync } from 'node:fs';
import { afterAll, beforeAll, describe, test } from '@jest/globals';
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from 'playwright-core';
import { startPage } from '../../../../infra/local/page/server.ts';
import { chromiumOrInstall } from '../../../chromium.ts';
import { member, type Rehearsal, rehearse } from './rehearsal.ts';

const executable = chromiumOrInstall();
const screenshots = new URL('../../../../test-output/page/', import.meta.url).pathname;
/** Timeout for every wait of these tests. A condition that is not met by then never will be. */
const deadlineMs = 600_000;

/** The page of a cluster with three members, in its own browser window. */
export interface Stage {
  readonly page: Page;
  readonly rehearsal: Rehearsal;
  /** URL of the page without the token. */
  readonly url: string;
  /** Errors in the page's console. */
  readonly faults: readonly string[];
  node(name: string): Locator;
  stateIs(name: string, label: string): Promise<void>;
  /**
   * Waits until an expression is true in the page. Playwright's waitForFunction evaluates inside the page, which the
   * content security policy forbids.
   */
  until(expression: string): Promise<void>;
  shot(name: string): Promise<unknown>;
}

export interface VisitOptions extends BrowserContextOptions {
  /** Definition of the state machine; by default a small ClusterBootstrap. */
  readonly machine?: object;
  readonly regions?: readonly string[];
  readonly cluster?: string;
  /** Leaves the window empty. Requests of an opened page can reach the server even after the page was closed. */
  readonly blank?: boolean;
}

/** A test of the page, which is opened at 1280 x 900 by default. Everything is closed after the body. */
export type See = (what: string, body: (stage: Stage) => Promise<void>, options?: VisitOptions) => void;

/** `describe` with one browser for its tests. Skipped if there is none. */
export function describeInChromium(title: string, tests: (see: See) => void): void {
  (executable === null ? describe.skip : describe)(title, () => {
    let browser: Browser;
    beforeAll(async () => {
      mkdirSync(screenshots, { recursive: true });
      browser = await chromium.launch({ executablePath: executable ?? '', args: ['--no-sandbox'] });
    });
    afterAll(() => browser.close());
    tests((what, body, options) => test(what, () => visit(browser, body, options)));
  });
}

async function visit(
  browser: Browser,
  body: (stage: Stage) => Promise<void>,
  { machine, regions, cluster = 'etcd', blank = false, ...options }: VisitOptions = {},
): Promise<void> {
  const rehearsal = rehearse(machine, regions);
  rehearsal.setMembers([member(1), member(2), member(3)]);
  const server = await startPage({
    host: '127.0.0.1',
    port: 0,
    source: { ...rehearsal.source, cluster },
    log: () => undefined,
  });
  const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, ...options });
  try {
    const page = await context.newPage();
    page.setDefaultTimeout(deadlineMs);
    const faults: string[] = [];
    page.on('console', (message) => message.type() === 'error' && faults.push(message.text()));
    page.on('pageerror', (error) => faults.push(error.message));
    if (!blank) await page.goto(server.urlWithToken);
    await body({
      page,
      rehearsal,
      url: server.url,
      faults,
      node: (name) => page.getByRole('button', { name: new RegExp(`^${name.replace('?', '\\?')}: `) }),
      stateIs: (name, label) => page.getByRole('button', { name: `${name}: ${label}`, exact: true }).waitFor(),
      until: (expression) => until(page, expression),
      shot: (name) => page.screenshot({ path: `${screenshots}${name}.png`, fullPage: true }),
    });
  } finally {
    await context.close();
    await server.close();
  }
}

async function until(page: Page, expression: string): Promise<void> {
  const end = Date.now() + deadlineMs;
  while (!(await page.evaluate(expression))) {
    if (Date.now() > end) throw new Error(`still not true after ${deadlineMs} ms: ${expression.slice(-200)}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

/** The page with hostile texts, other pages in the same browser, and visitors without the token. */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect } from '@jest/globals';
import { failed, half } from './bootstrap.ts';
import { describeInChromium } from './chromium.ts';
import { definition, inOrder, machineArn, member } from './rehearsal.ts';

const hostile = (where: string) =>
  `${where}"'><img src=x onerror="window.ran='${where}'"><script>window.ran='${where}'</script>{{1}}&lt;b&gt;`;
/** A small ClusterBootstrap with one renamed state. */
const machine = JSON.parse(
  JSON.stringify(definition).replaceAll('Bootstrap failed', JSON.stringify(hostile('state')).slice(1, -1)),
) as object;

describeInChromium('the page', (see) => {
  see(
    'shows hostile texts as text',
    async ({ page, rehearsal, faults }) => {
      const arn = rehearsal.start(hostile('name'), JSON.stringify({ cluster: hostile('input') }));
      failed(rehearsal, arn, half(rehearsal, arn));
      rehearsal.end(arn, 'FAILED', { error: hostile('error'), cause: hostile('cause') });
      rehearsal.event(arn, {
        type: 'FailStateEntered',
        previousEventId: 0,
        stateEnteredEventDetails: { name: hostile('state'), input: hostile('visit') },
      });
      const takenAt = '2026-01-01T00:00:00.000Z';
      const held = { holder: hostile('holder'), purpose: hostile('purpose'), takenAt, status: 'FAILED' as const };
      rehearsal.setUpkeep({
        ...inOrder,
        problems: [{ text: hostile('problem'), heading: 'dns-not-ours' }],
        lock: { held },
        dns: { verdict: 'notOurs', reason: hostile('dns') },
        housekeeping: { paused: null, findings: [hostile('finding')] },
        archive: { behindMs: 0, oldestBackupAt: null, restoreTestedAt: null },
      });
      const unhealthy = { health: 'unhealthy', reasons: [hostile('reason')], zone: hostile('zone') } as const;
      rehearsal.setMembers([member(1, { name: hostile('member'), version: hostile('version'), ...unhealthy })]);
      await page.getByText('DNS records of another owner', { exact: true }).click();
      for (const where of ['cluster', 'member', 'version', 'problem'])
        await page.getByText(hostile(where)).first().waitFor();
      await page.getByRole('button', { name: 'Details' }).click();
      for (const where of ['member', 'reason', 'zone', 'version', 'purpose', 'dns', 'finding'])
        await page.getByRole('dialog').getByText(hostile(where)).first().waitFor();
      await page.keyboard.press('Escape');
      await page.getByText('Input and output').click();
      for (const where of ['input', 'error', 'cause'])
        await page
          .locator('.data pre', { hasText: `${where}` })
          .first()
          .waitFor();
      const node = page.locator('.state.kind-fail');
      expect(await node.getAttribute('aria-label')).toContain(hostile('state'));
      await node.press('Enter');
      await page.getByRole('heading', { name: hostile('state') }).waitFor();
      await page.getByText(hostile('visit')).first().waitFor();
      expect(await page.evaluate('window.ran')).toBeUndefined();
      expect(await page.locator('img').count()).toBe(0);
      expect(await page.locator('script').evaluateAll((all) => all.map((one) => one.getAttribute('src')))).toEqual([
        '/page.js',
      ]);
      // The content security policy would block and report any script.
      expect(faults).toEqual([]);
    },
    { machine, cluster: hostile('cluster') },
  );

  see('removes the token from its URL, and is read-only without one', async ({ page, url, faults }) => {
    const start = page.getByRole('button', { name: 'New operation' });
    await start.waitFor();
    expect(page.url()).toBe(url);
    expect(await page.evaluate('document.cookie')).toBe('');
    const given = await page.evaluate<string>('Object.values(sessionStorage)[0]');
    expect(given).toMatch(/^[\w-]{43}$/);
    await page.reload();
    await start.waitFor();
    const other = await page.context().newPage();
    await other.goto(url);
    await other.getByText('This page is read-only').waitFor();
    expect(await other.getByRole('button', { name: 'New operation' }).count()).toBe(0);
    // Entered as the URL of the open tab.
    await other.goto(`${url}#token=${given}`);
    await other.getByRole('button', { name: 'New operation' }).waitFor();
    expect(other.url()).toBe(url);
    expect(faults).toEqual([]);
  });

  see(
    'is not available to pages of another origin',
    async ({ page, rehearsal, url }) => {
      const stranger = await strangersPage(url);
      try {
        const statuses: number[] = [];
        page.on('response', (answer) => void (answer.url().startsWith(url) && statuses.push(answer.status())));
        await page.goto(`http://127.0.0.1:${(stranger.address() as AddressInfo).port}/`);
        await page.getByText('done: fetch refused, post refused, events refused').waitFor();
        await page.getByRole('button', { name: 'send' }).click();
        await page.waitForURL(`${url}api/executions`);
        expect(rehearsal.calls).toEqual([]);
        expect(new Set(statuses)).toEqual(new Set([403]));
      } finally {
        stranger.close();
        stranger.closeAllConnections();
      }
    },
    { blank: true },
  );
});

/** Another port of the same address: the same site for the browser, but not trusted. */
async function strangersPage(url: string): Promise<Server> {
  const start = JSON.stringify({ stateMachineArn: machineArn, input: '{"cluster":"etcd"}' });
  const script = `
    const said = (name, asked) => asked.then(() => name + ' answered', () => name + ' refused');
    const events = new Promise((yes, no) => {
      const stream = new EventSource('${url}api/events');
      stream.onopen = yes;
      stream.onerror = () => { stream.close(); no(); };
    });
    // Opaque answers tell nothing; those with CORS would.
    const post = { method: 'POST', body: ${JSON.stringify(start)}, headers: { 'content-type': 'text/plain' } };
    Promise.all([
      said('fetch', fetch('${url}api/members')),
      fetch('${url}api/executions', { ...post, mode: 'no-cors' }).catch(() => 0).then(() => said('post', fetch('${url}api/executions', post))),
      said('events', events),
    ]).then((all) => { document.querySelector('p').textContent = 'done: ' + all.join(', '); });`;
  const html = `<!doctype html><p></p><img src="${url}icon.svg"><iframe src="${url}"></iframe><script>${script}</script>
    <form method="post" enctype="text/plain" action="${url}api/executions"><input name="x" value="1"><button>send</button></form>`;
  const server = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end(html));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return server;
}

import { expect, jest, test } from '@jest/globals';
import { withWaitForAuth } from '../../../../agent/duties/dns/afterAuth.ts';
import type { Dns } from '../../../../agent/duties/runtime/services/dns.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

function cluster({ settings = { auth: true } as object, bootstrap = { withAuth: true } as object } = {}) {
  const readAuth = jest.fn().mockResolvedValue(null);
  const record = { settings: async () => settings, bootstrap: async () => bootstrap, readAuth };
  const dns = withWaitForAuth(
    partly<Dns>({ reconcile: async () => ({ verdict: 'changed' }) }),
    contextWith({ record }),
  );
  return { readAuth, publishes: async () => (await dns.reconcile(partly({}))).verdict === 'changed' };
}

test('a new cluster gets its names once auth has been on, and then keeps them up to date without the record', async () => {
  const { readAuth, publishes } = cluster();
  expect(await publishes()).toBe(false);
  readAuth.mockResolvedValue({ created: ['root'] });
  expect(await publishes()).toBe(false);
  readAuth.mockRejectedValue(new Error('DynamoDB does not answer'));
  expect(await publishes()).toBe(false);
  readAuth.mockResolvedValue({ hasBeenOn: true });
  expect(await publishes()).toBe(true);
  readAuth.mockRejectedValue(new Error('DynamoDB does not answer'));
  expect(await publishes()).toBe(true);
});

test.each([
  ['that was adopted, or created without auth', { bootstrap: {} }],
  ['whose setting is false', { settings: { auth: false } }],
  ['without the setting', { settings: {} }],
])('the names of a cluster %s do not wait', async (_, given) => expect(await cluster(given).publishes()).toBe(true));

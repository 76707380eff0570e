import { expect, test, vi } from 'vitest';
import type { Aws } from '../../../../agent/clients/aws/aws.ts';
import { createHostedZone } from '../../../../agent/clients/aws/hostedZone.ts';
import { fields, last, page, records, set } from './listings.ts';
import { xml } from './wire.ts';

/** Route 53 returns these pages in order, and then repeats the last one. */
function answering(...pages: ReturnType<typeof page>[]) {
  const route53 = vi.fn<Aws['route53']>(async () => (pages.length > 1 ? pages.shift() : pages[0]) ?? {});
  const { recordSets, change } = createHostedZone({ route53 } as never);
  return { route53, change, list: () => recordSets('Z1', 'etcd.') };
}
const next = { IsTruncated: 'true', NextRecordName: 'b.etcd.', NextRecordType: 'SRV' };
const latency = { SetIdentifier: 'home', Region: 'eu-west-1' };
const routing = { setIdentifier: 'home', region: 'eu-west-1' };

test('a listing continues at the name, type and identifier that Route 53 returns', async () => {
  const { list, route53 } = answering(
    page(next, set('Etcd', { TTL: '30', ResourceRecords: records('1', '2') })),
    page({ ...next, NextRecordIdentifier: 'home' }, set('b.etcd.', { ...latency, TTL: '0' })),
    page(last, set('c.etcd.', { AliasTarget: 'a' })),
  );
  expect(await list()).toEqual([
    { name: 'etcd.', type: 'A', ttlSeconds: 30, values: ['1', '2'], routing: 'simple' },
    { name: 'b.etcd.', type: 'A', ttlSeconds: 0, values: [], routing },
    { name: 'c.etcd.', type: 'A', ttlSeconds: null, values: [], routing: 'other' },
  ]);
  const starts = ['etcd.', 'b.etcd.&type=SRV', 'b.etcd.&type=SRV&identifier=home'];
  expect(route53.mock.calls).toEqual(starts.map((start) => ['GET', `hostedzone/Z1/rrset?maxitems=300&name=${start}`]));
});

test('a listing ends at the first name outside the domain', async () => {
  expect(await answering(page(next, set('a.etcd.'), set('other-etcd.'))).list()).toMatchObject([{ name: 'a.etcd.' }]);
});

test.each([
  ['whether more follow', 1, page({ ...next, IsTruncated: '' })],
  ['whether more follow', 1, page({ ...next, NextRecordName: '' })],
  ['whether more follow', 1, page({ ...next, NextRecordType: '' })],
  ['without name or type', 1, page(last, set(''))],
  ['without name or type', 1, page(last, set('etcd.', { Type: '' }))],
  ['has not ended after 40 pages', 40, page(next)],
])('an incomplete listing is an error: %s (%#)', async (message, requests, body) => {
  const { list, route53 } = answering(body);
  await expect(list()).rejects.toThrow(message);
  expect(route53).toHaveBeenCalledTimes(requests);
});

test('changes are one batch in the order of the schema, with escaped text and a limited comment', async () => {
  const { change, route53 } = answering();
  const recordSet = { name: 'etcd.', type: 'A', ttlSeconds: 30, values: ['"1"', '<&>'], routing: 'simple' } as const;
  const changes = [
    { action: 'DELETE', recordSet },
    { action: 'CREATE', recordSet: { ...recordSet, routing } },
  ] as const;
  await change('Z1', changes, `&${'c'.repeat(300)}`);
  const rest = { TTL: '30', ResourceRecords: records('&#34;1&#34;', '&#60;&#38;&#62;') };
  const batch = fields({
    Comment: `&#38;${'c'.repeat(255)}`,
    Changes:
      xml('Change', fields({ Action: 'DELETE', ResourceRecordSet: set('etcd.', rest) })) +
      xml('Change', fields({ Action: 'CREATE', ResourceRecordSet: set('etcd.', { ...latency, ...rest }) })),
  });
  const root = 'ChangeResourceRecordSetsRequest';
  const head = `<?xml version="1.0" encoding="UTF-8"?><${root} xmlns="https://route53.amazonaws.com/doc/2013-04-01/">`;
  expect(route53.mock.calls).toEqual([
    ['POST', 'hostedzone/Z1/rrset', `${head}${xml('ChangeBatch', batch)}</${root}>`],
  ]);
  route53.mockRejectedValue(new Error('InvalidChangeBatch'));
  await expect(change('Z1', changes, '')).rejects.toThrow('InvalidChangeBatch');
});

import { expect, test } from '@jest/globals';
import type { ClientItem } from '#model/record/authorityRecord.ts';
import { clientRecords } from '#model/reports/metrics.ts';
import { queryCertifiedClients } from '#model/security/clientCertificates.ts';
import { clientWarnings } from '../../../../tasks/cluster/decide/clientWarnings.ts';

const ms = (days: number) => Date.parse('2026-01-01T00:00:00Z') + days * 86_400_000;
const at = (days: number) => new Date(ms(days)).toISOString();

/** @param issued day of issue; null for the record of an earlier release */
function certificate(issued: number | null, end: number, more: object = {}) {
  const times = { notAfter: at(end), ...(issued !== null && { issuedAt: at(issued) }) };
  return {
    cluster: '',
    item: 'x',
    name: 'app',
    serial: `${issued}-${end}`,
    signedBy: '',
    trusts: [],
    ...times,
    ...more,
  };
}
const clientsOn = (day: number, ...items: ClientItem[]) =>
  queryCertifiedClients(async (prefix) => (prefix === 'client#' ? items : []), ms(day));

test.each([
  ['one day, renewed after 13 hours', 0, 1, 13 / 24, 'valid'],
  ['two days, renewed daily and an hour late', 0, 2, 25 / 24, 'valid'],
  ['two days, not renewed', 0, 2, 1.6, 'endsSoon'],
  ['30 days, with 8 left', 0, 30, 22, 'valid'],
  ['30 days, with a week left', 0, 30, 23, 'endsSoon'],
  ['a year, with two months left', 0, 365, 305, 'valid'],
  ['a year, with four weeks left', 0, 365, 337, 'endsSoon'],
  ['an earlier release, a week long and renewed daily', null, 7, 1.1, 'valid'],
  ['an earlier release, with 4 days left', null, 30, 26, 'endsSoon'],
  ['30 days, at its end', 0, 30, 30, 'ended'],
])('a certificate of %s is judged by its lifetime', async (_what, issued, end, day, state) => {
  expect(await clientsOn(day, certificate(issued, end))).toMatchObject([{ state }]);
});

test('the newest certificate is the one issued last, and older ones can still be valid', async () => {
  const certificates = [certificate(1, 2, { gateway: true }), certificate(0, 365), certificate(null, 400)];
  expect(await clientsOn(3, ...certificates)).toMatchObject([
    { notAfter: at(2), state: 'ended', gateway: true, validWithCommonName: true, validForGateway: false },
  ]);
});

test('many expired clients hide neither the latest one in a plan nor the next one in the alarm', async () => {
  const gone = Array.from({ length: 150 }, (_, day) => certificate(day, day + 1, { name: `gone${day}` }));
  const clients = await clientsOn(200, ...gone, certificate(171, 201, { name: 'next' }));
  const [warning] = clientWarnings(clients);
  expect(warning).toMatch(/: gone149 .* and 100 more/);
  expect(warning).not.toContain('next (');
  const named = clientRecords(clients, { cluster: 'etcd', atMs: 0 }).map(({ Client }) => Client);
  expect([named.length, named.at(-1)]).toEqual([100, 'next']);
});

/** The DNS names of an adopted cluster. */

import type { ChangeResourceRecordSetsRequest } from '@aws-sdk/client-route-53';
import { expect, jest, test } from '@jest/globals';
import type { AdoptionRecord } from '#model/record/adoption.ts';
import { withOldNames } from '../../../../agent/duties/dns/oldNames.ts';
import type { DnsState, ReconcileFacts } from '../../../../agent/duties/runtime/services/dns.ts';
import { partly } from '../../../partly.ts';
import { listing } from '../../clients/aws/listings.ts';
import { awsAnswering, contextWith } from '../context.ts';

const domain = 'v1.example.org';
const host = `i-00000001.${domain}.`;
/** The values by name and type. */
type Sets = Record<string, string[]>;
const shared = `etcd-server.${domain}. A`;
const ofOld: Sets = { [shared]: ['10.9.0.1'] };
const ofNew: Sets = {
  [`_etcd-server._tcp.${domain}. SRV`]: [`0 1 2380 ${host}`],
  [`_etcd-client._tcp.${domain}. SRV`]: [`0 1 2379 ${host}`],
  [`${host} A`]: ['10.0.0.1'],
  [shared]: ['10.0.0.1'],
};

const setsOf = (sets: Sets) =>
  Object.entries(sets).map(([title, values]) => {
    const [name = '', type = ''] = title.split(' ');
    return { name, type, ttlSeconds: 5, values, routing: 'simple' } as const;
  });

function facts(phase: AdoptionRecord['phase'], { healthy = true, before = ofOld } = {}): ReconcileFacts {
  const adoption = { phase, old: { records: setsOf(before), members: [{ name: 'o2', address: '10.9.0.2' }] } };
  const members = [{ name: 'i-00000001', address: '10.0.0.1', healthy, learner: false, region: null }];
  return partly({ ttlSeconds: 5, members, oldNames: { domain, hostedZoneId: 'Z1', adoption, listed: [] } });
}

/** The zone also has a record of the operator. Changes are recorded, but not applied. */
function names(sets: Sets) {
  const world = { sets, nowMs: 50_000, reads: 0, changes: [] as string[] };
  const route53 = jest.fn(async (_service: string, _operation: string, input: object) => {
    const { ChangeBatch, ...read }: Partial<ChangeResourceRecordSetsRequest> = input;
    expect(read).toMatchObject({ HostedZoneId: 'Z1', ...(!ChangeBatch && { StartRecordName: `${domain}.` }) });
    if (!ChangeBatch) world.reads++;
    for (const { Action, ResourceRecordSet } of ChangeBatch?.Changes ?? [])
      world.changes.push(`${Action} ${ResourceRecordSet?.Name?.split('.')[0]}`);
    return listing(setsOf({ ...world.sets, [`www.${domain}. A`]: ['10.8.0.1'] }));
  });
  const [audit, set] = [jest.fn(async (_entry: object) => {}), jest.fn()];
  const own = jest.fn(async () => partly<DnsState>({ verdict: 'inSync' }));
  const dns = withOldNames(
    { reconcile: own },
    contextWith({
      identity: { cluster: 'main' },
      aws: awsAnswering(route53),
      record: { audit },
      reports: { set },
      clock: { monotonicMs: () => world.nowMs },
    }),
  );
  /** Runs the duty after a pause. @returns the problems that it reports */
  async function reported(given: ReconcileFacts, afterMs = 0) {
    world.nowMs += afterMs;
    set.mockClear();
    own.mockClear();
    expect([await dns.reconcile(given), own.mock.calls]).toEqual([{ verdict: 'inSync' }, [[given]]]);
    return set.mock.calls;
  }
  return { dns, world, audit, route53, reported };
}

const report = (...problems: object[]) => [
  ['old names', problems.map((one) => ({ ...one, heading: 'old-names' })), 60_000],
];

test('the old names are switched to the new members in one batch, which is audited', async () => {
  const { world, audit, route53, reported } = names(ofOld);
  expect(await reported(facts('serving'))).toEqual(report());
  expect(world.changes).toEqual([
    'CREATE _etcd-server',
    'CREATE _etcd-client',
    'CREATE i-00000001',
    'UPSERT etcd-server',
  ]);
  expect(route53.mock.calls.map(([, operation]) => operation)).toEqual([
    'ListResourceRecordSets',
    'ChangeResourceRecordSets',
  ]);
  expect(audit.mock.calls).toEqual([[{ what: 'old DNS names changed', why: 'serving', before: ofOld, after: ofNew }]]);
});

test('a rollback restores the records of the preflight, without the old members that were removed', async () => {
  const { dns, world, audit } = names(ofNew);
  await dns.reconcileOldNames(facts('leaving', { before: { [shared]: ['10.9.0.1', '10.9.0.2'] } }));
  expect(world.changes).toEqual([
    'UPSERT etcd-server',
    'DELETE _etcd-server',
    'DELETE _etcd-client',
    'DELETE i-00000001',
  ]);
  expect(audit.mock.calls).toEqual([[{ what: 'old DNS names changed', why: 'leaving', before: ofNew, after: ofOld }]]);
});

test.each([
  ['they are up to date', facts('serving'), 1],
  ['a rollback has no records to restore', facts('leaving', { before: {} }), 0],
  ['there are none', {} as ReconcileFacts, 0],
])('the old names are not written if %s', async (_, given, reads) => {
  const { dns, route53, audit } = names(ofNew);
  await dns.reconcileOldNames(given);
  expect([route53.mock.calls.length, audit.mock.calls]).toEqual([reads, []]);
});

test('a failure is reported, and does not affect the own names', async () => {
  const { world, route53, reported } = names(ofOld);
  const stale = (why: string) =>
    report({ text: `the DNS records below v1.example.org are not up to date: ${why}`, code: 'namesNotUpdated' });
  expect(await reported(facts('serving', { healthy: false }))).toEqual(stale('no member serves clients'));
  route53.mockRejectedValueOnce(new Error('throttled'));
  expect(await reported(facts('serving'))).toEqual(stale('throttled'));
  expect([await reported({} as ReconcileFacts), world.changes]).toEqual([[], []]);
});

test('the zone is read again after 10 s, or when the facts change', async () => {
  const { world, reported } = names(ofNew);
  const readsAfter = (ms: number, phase: AdoptionRecord['phase'] = 'serving') =>
    reported(facts(phase), ms).then(() => world.reads);
  const reads = [await readsAfter(0), await readsAfter(9_999), await readsAfter(1), await readsAfter(0, 'removing')];
  expect(reads).toEqual([1, 1, 2, 3]);
});

test('after the adoption, an idle cluster reads the zone less than twice a minute', async () => {
  const { world, reported } = names(ofNew);
  for (let round = 0; round < 20 * 12; round++) await reported(facts('adopted'), 5_000);
  expect(world.reads / 20).toBeLessThan(2);
});

test('from the removal on, a change by something else is corrected and reported for an hour', async () => {
  const { world, audit, reported } = names({ ...ofNew, ...ofOld });
  const text = expect.stringContaining(
    'something else had changed the DNS records below v1.example.org to 10.9.0.1, and',
  );
  expect(await reported(facts('removing'))).toEqual(report({ text }));
  expect([world.changes, audit.mock.calls]).toMatchObject([['UPSERT etcd-server'], [[{ why: text }]]]);
  world.sets = ofNew;
  expect(await reported(facts('removing'), 3_599_999)).toEqual(report({ text }));
  expect(await reported(facts('adopted'), 1)).toEqual(report());
});

test('a missing name is created without a report', async () => {
  const { audit, reported } = names({});
  expect([await reported(facts('adopted')), audit.mock.calls]).toMatchObject([report(), [[{ why: 'adopted' }]]]);
});

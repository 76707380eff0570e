/** The difference between DNS and the records that follow from the members' reports. */
import { expect, test } from '@jest/globals';
import { decideDnsChanges } from '#model/dns/dnsChanges.ts';
import type { DnsFacts } from '#model/dns/dnsRecords.ts';
import { differences, dnsProblems, dnsStatus } from '../../../../../infra/cli/status/problems/dnsRecords.ts';
import { agent, healthy, instance } from '../healthy.ts';

const facts = { cluster: 'etcd', zoneName: 'etcd.internal', ttlSeconds: 10, regions: ['eu-west-1'] };
const members = (healthyOnes: readonly number[]) =>
  [1, 2, 3].map((number) => ({
    name: `i-0000000${number}`,
    address: `10.0.0.${number}`,
    healthy: healthyOnes.includes(number),
    learner: false,
    region: 'eu-west-1',
  }));
const desiredRecords = (given: DnsFacts) => decideDnsChanges(given, []).desired;
const records = (...healthyOnes: number[]) =>
  desiredRecords({ ...facts, transport: 'plain', securePort: 2379, members: members(healthyOnes) });
const { instances } = healthy.group;
const unhealthy = { verdict: 'unhealthy', reasons: ['x'], codes: ['other'] } as const;

test('DNS is in sync', () => {
  const status = dnsStatus(facts, instances, records(1, 2, 3));
  expect(status).toMatchObject({ verdict: 'inSync', reason: '' });
  expect(differences(status)).toEqual([]);
});

test('DNS is in sync without records of a foreign member', () => {
  const { member } = agent(1);
  const members = [...(member?.members ?? []), { id: '9', name: 'old-1', isLearner: false }];
  const seen = [
    instance(1, { agent: agent(1, { member: member && { ...member, members } }) }),
    instance(2),
    instance(3),
  ];
  expect(dnsStatus(facts, seen, records(1, 2, 3)).verdict).toBe('inSync');
});

test('DNS lacks a record', () => {
  const status = dnsStatus(
    facts,
    instances,
    records(1, 2, 3).filter(({ name }) => !name.startsWith('i-')),
  );
  expect(status.verdict).toBe('differs');
  expect(differences(status)).toEqual([1, 2, 3].map((n) => `+ i-0000000${n}.etcd.etcd.internal. 10 A 10.0.0.${n}`));
});

test('DNS correctly omits a member that is down', () => {
  const down = agent(3, { health: unhealthy, member: null });
  const seen = [instance(1), instance(2), instance(3, { agent: down })];
  expect(dnsStatus(facts, seen, records(1, 2)).verdict).toBe('inSync');
  const status = dnsStatus(facts, seen, records(1, 2, 3));
  expect(status.verdict).toBe('differs');
  expect(differences(status).filter((line) => line.includes('_etcd-client'))).toHaveLength(2);
});

test('DNS may contain or omit a member that responds but cannot write', () => {
  const seen = [instance(1), instance(2), instance(3, { agent: agent(3, { health: unhealthy }) })];
  expect(dnsStatus(facts, seen, records(1, 2, 3)).verdict).toBe('inSync');
  expect(dnsStatus(facts, seen, records(1, 2)).verdict).toBe('inSync');
});

test('DNS may contain or omit a healthy member that its agent drains, but no other one', () => {
  const draining = { ...facts, drained: 'i-00000003' };
  expect(dnsStatus(draining, instances, records(1, 2, 3)).verdict).toBe('inSync');
  expect(dnsStatus(draining, instances, records(1, 2)).verdict).toBe('inSync');
  expect(dnsStatus(draining, instances, records(1, 3)).verdict).toBe('differs');
});

test('DNS omits a member whose data differs from the majority', () => {
  const seen = [
    instance(1, { agent: agent(1, { data: { odd: ['i-00000003'], split: [] } }) }),
    instance(2),
    instance(3),
  ];
  expect(dnsStatus(facts, seen, records(1, 2)).verdict).toBe('inSync');
  expect(dnsStatus(facts, seen, records(1, 2, 3)).verdict).toBe('differs');
});

test('DNS in two regions depends on the region of each member’s instance', () => {
  const regions = ['eu-west-1', 'eu-central-1'];
  const seen = [instance(1), instance(2), instance(3, { zone: 'eu-central-1a' })];
  const placed = members([1, 2, 3]).map((one, index) => ({ ...one, region: regions[index < 2 ? 0 : 1] ?? null }));
  const right = desiredRecords({ ...facts, regions, transport: 'plain', securePort: 2379, members: placed });
  expect(dnsStatus({ ...facts, regions }, seen, right).verdict).toBe('inSync');
  const swapped = right.map((one) =>
    one.name.startsWith('_etcd-client') && typeof one.routing !== 'string' && one.routing.region === 'eu-west-1'
      ? { ...one, values: one.values.map((value) => value.replace(/^0 /, '5 ')) }
      : one,
  );
  const lines = differences(dnsStatus({ ...facts, regions }, seen, swapped));
  expect(lines).toHaveLength(2);
  for (const line of lines) expect(line).toContain('_etcd-client._tcp.etcd.etcd.internal. (eu-west-1) 10 SRV');
});

test('DNS records belong to another owner', () => {
  const zone = records(1, 2, 3).filter(({ type }) => type !== 'TXT');
  expect(dnsStatus(facts, instances, zone)).toMatchObject({
    verdict: 'notOurs',
    reason: expect.stringContaining('TXT'),
  });
});

test('DNS is unknown without a zone or without a member', () => {
  expect(dnsStatus(facts, instances, null).verdict).toBe('unknown');
  expect(dnsStatus(facts, [], records(1, 2, 3)).verdict).toBe('unknown');
});

test('the status has the members of each lasting name, and reports a name that an operator has taken', () => {
  const zone = records(1, 2, 3).filter(({ name }) => name !== '_owner.endpoint-2.etcd.etcd.internal.');
  const status = dnsStatus(facts, instances, zone);
  expect(status.endpoints).toEqual([
    { url: 'http://endpoint-1.etcd.etcd.internal:2379', members: ['i-00000001'], state: 'ours' },
    { url: 'http://endpoint-2.etcd.etcd.internal:2379', members: [], state: 'taken' },
    { url: 'http://endpoint-3.etcd.etcd.internal:2379', members: ['i-00000003'], state: 'ours' },
    { url: 'http://etcd.etcd.internal:2379', members: ['i-00000001', 'i-00000002', 'i-00000003'], state: 'ours' },
  ]);
  expect(dnsProblems(status, false)).toEqual([{ text: expect.stringContaining('endpoint-2'), heading: 'name-taken' }]);
});

import { describe, expect, test } from '@jest/globals';
import {
  changed,
  isCutFromAws,
  type Link,
  type LinkChange,
  type Location,
  linksOf,
  paceBetween,
  pacesOfConnection,
  refusalOf,
  undisturbed,
} from '../../../../infra/local/links/rules.ts';

const [ireland, frankfurt] = ['eu-west-1', 'eu-central-1'];
const spot = (zone: string, instanceId: string): Location => ({
  region: zone.slice(0, -1),
  instance: { instanceId, zone },
});
const a = spot('eu-west-1a', 'i-a');
const b = spot('eu-west-1b', 'i-b');
const c = spot('eu-central-1a', 'i-c');
const tool: Location = { region: ireland, instance: null };
const link = (from: string, to: string, pace: Partial<Link> = {}): Link => ({ from, to, ...undisturbed, ...pace });

describe('a closed port', () => {
  const closed = link('peers', 'i-a', { closedPorts: [2380] });
  const isCut = (client: Location, server: Location, port: number) =>
    Object.values(pacesOfConnection([closed], client, server, port)).map(({ cut }) => cut);

  test('blocks both directions of the connections to it', () => expect(isCut(b, a, 2380)).toEqual([true, true]));

  test.each([
    ['to another port', b, a, 2379],
    ['that the instance opens', a, b, 2380],
    ['of the instance to itself', a, a, 2380],
  ])('leaves the connections %s', (_, client, server, port) =>
    expect(isCut(client, server, port)).toEqual([false, false]),
  );

  test('stays closed when the link changes otherwise, and opens with an empty list', () => {
    expect(changed([closed], { from: 'peers', to: 'i-a', delayMs: 5 }).closedPorts).toEqual([2380]);
    expect(changed([closed], { from: 'peers', to: 'i-a', closedPorts: [] })).toEqual(link('peers', 'i-a'));
  });

  test.each([
    ['a port without a proxy', { from: 'peers', to: 'i-a', closedPorts: [22] }, true],
    ['a link to AWS', { from: 'i-a', to: 'aws', closedPorts: [2380] }, true],
    ['a cluster without proxies', { from: 'peers', to: 'i-a', closedPorts: [2380] }, false],
  ])('is refused for %s', (_, change, hasProxies) =>
    expect(refusalOf(change, { regions: [ireland], instanceIds: ['i-a'], hasProxies })?.field).toBe('closedPorts'),
  );
});

describe('the pace between two places', () => {
  const there = link(ireland, frankfurt, { delayMs: 40, jitterMs: 5 });

  test('is that of the link between their regions, in its direction', () => {
    expect(paceBetween([there], a, c)).toEqual({ delayMs: 40, jitterMs: 5, cut: false });
    expect(paceBetween([there], tool, c)).toEqual({ delayMs: 40, jitterMs: 5, cut: false });
    expect(paceBetween([there], c, a)).toEqual(undisturbed);
  });

  test('is undisturbed within a region', () => expect(paceBetween([there], a, b)).toEqual(undisturbed));

  test.each([
    ['regions', link(ireland, frankfurt, { cut: true })],
    ['a zone and a region', link('eu-west-1a', frankfurt, { cut: true })],
    ['an instance and a zone', link('i-a', 'eu-central-1a', { cut: true })],
    ['instances', link('i-a', 'i-c', { cut: true })],
  ])('is cut if a link between %s is cut', (_, cut) => {
    expect(paceBetween([there, cut], a, c)).toMatchObject({ cut: true });
    expect(paceBetween([there, cut], c, a)).toMatchObject({ cut: false });
  });

  test('is not cut for other places', () => {
    expect(paceBetween([link('eu-west-1a', frankfurt, { cut: true })], b, c)).toEqual(undisturbed);
    expect(paceBetween([link('i-a', ireland, { cut: true })], tool, b)).toEqual(undisturbed);
  });

  test('of an instance that is cut off from its region is cut to all others, but not to itself', () => {
    const off = [link('i-a', ireland, { cut: true })];
    expect(paceBetween(off, a, b)).toMatchObject({ cut: true });
    expect(paceBetween(off, a, tool)).toMatchObject({ cut: true });
    expect(paceBetween(off, a, a)).toEqual(undisturbed);
  });

  test('of a zone that is cut off from its peers is cut to other zones, but not within it or to clients', () => {
    const off = [link('eu-west-1a', 'peers', { cut: true }), link('peers', 'eu-west-1a', { cut: true })];
    const isCut = (one: Location, other: Location) => [
      paceBetween(off, one, other).cut,
      paceBetween(off, other, one).cut,
    ];
    for (const other of [b, c]) expect(isCut(a, other)).toEqual([true, true]);
    for (const other of [tool, spot('eu-west-1a', 'i-d')]) expect(isCut(a, other)).toEqual([false, false]);
    expect(isCut(b, c)).toEqual([false, false]);
  });
});

test('a region that is away reaches no other region, client or service, but its instances reach each other', () => {
  const away = [link(ireland, 'world', { cut: true })];
  const d = spot('eu-north-1a', 'i-d');
  const isCut = (one: Location, other: Location) => [
    paceBetween(away, one, other).cut,
    paceBetween(away, other, one).cut,
  ];
  for (const other of [c, d, tool]) expect(isCut(a, other)).toEqual([true, true]);
  for (const other of [d, tool]) expect(isCut(c, other)).toEqual([false, false]);
  expect(isCut(a, b)).toEqual([false, false]);
  expect([a, c].map((location) => isCutFromAws(away, location, 's3'))).toEqual([true, false]);
  const known = { regions: [ireland], instanceIds: [], hasProxies: true };
  expect(refusalOf({ from: 'eu-west-1a', to: 'world', cut: true }, known)).toMatchObject({ field: 'from' });
});

test('a cut from AWS, in either direction, blocks the named services for the named instances', () => {
  const cuts = [link('i-a', 's3', { cut: true }), link('aws', 'eu-west-1b', { cut: true })];
  const blocked = (location: Location) => ['s3', 'kms'].filter((service) => isCutFromAws(cuts, location, service));
  expect([a, b, c].map(blocked)).toEqual([['s3'], ['s3', 'kms'], []]);
  expect(paceBetween(cuts, a, b)).toEqual(undisturbed);
});

describe('a change', () => {
  const known = { regions: [ireland, frankfurt], instanceIds: ['i-a'], hasProxies: true };

  test.each([
    [{ from: ireland, to: frankfurt, delayMs: 40, jitterMs: 2.5 }],
    [{ from: frankfurt, to: ireland, delayMs: 0, cut: true }],
    [{ from: 'i-a', to: ireland, cut: true }],
    [{ from: 'peers', to: 'eu-west-1a', cut: true }],
    [{ from: 'i-a', to: 's3', cut: true }],
    [{ from: 'eu-west-1a', to: 'eu-west-1a', cut: true }],
    [{ from: 'eu-west-1a', to: 'eu-central-1c', cut: false, delayMs: 0 }],
  ])('%j is allowed', (change) => expect(refusalOf(change, known)).toBeNull());

  test.each<[LinkChange, string, string]>([
    [
      { from: 'us-east-1', to: frankfurt, cut: true },
      'from',
      "is 'us-east-1'; allowed: eu-west-1, eu-central-1, one of their zones",
    ],
    [
      { from: ireland, to: 'i-b', cut: true },
      'to',
      "is 'i-b'; allowed: eu-west-1, eu-central-1, one of their zones such as eu-west-1a, i-a, peers, aws, dynamodb",
    ],
    [{ from: 'peers', to: 'aws', cut: true }, 'to', "allowed with 'peers': a region, a zone or an instance id"],
    [{ from: 'i-a', to: 'aws', delayMs: 5 }, 'delayMs', 'a delay is only possible between two regions'],
    [{ from: 'i-a', to: 'i-a', cut: true }, 'to', 'has no link to itself'],
    [{ from: ireland, to: frankfurt, delayMs: -1 }, 'delayMs', 'is -1; allowed: 0 to 60000 milliseconds'],
    [{ from: ireland, to: frankfurt, delayMs: Number.NaN }, 'delayMs', 'allowed: 0 to 60000'],
    [{ from: ireland, to: frankfurt, jitterMs: '5' as never }, 'jitterMs', 'is "5"; allowed: 0 to 60000'],
    [{ from: ireland, to: ireland, delayMs: 5 }, 'delayMs', 'a delay is only possible between two regions'],
    [{ from: 'i-a', to: frankfurt, jitterMs: 5 }, 'jitterMs', 'a delay is only possible between two regions'],
    [{ from: ireland, to: frankfurt, cut: 1 as never }, 'cut', 'is 1; allowed: true, false'],
    [{ from: ireland, to: frankfurt }, 'cut', 'is missing, as are delayMs and jitterMs'],
  ])('%j is rejected', (change, field, message) => {
    expect(refusalOf(change, known)).toEqual({ field, message: expect.stringContaining(message) });
  });

  test('without proxies can only cut AWS off', () => {
    const direct = { ...known, hasProxies: false };
    expect(refusalOf({ from: 'i-a', to: 'peers', cut: true }, direct)?.message).toContain('without proxies');
    expect(refusalOf({ from: 'i-a', to: 'aws', cut: true }, direct)).toBeNull();
  });

  test('keeps the absent fields', () => {
    const set = [link(ireland, frankfurt, { delayMs: 40 })];
    expect(changed(set, { from: ireland, to: frankfurt, cut: true })).toEqual(
      link(ireland, frankfurt, { delayMs: 40, cut: true }),
    );
    expect(changed(set, { from: frankfurt, to: ireland, jitterMs: 1 })).toEqual(
      link(frankfurt, ireland, { jitterMs: 1 }),
    );
  });
});

test('all links are both directions between every two regions, and the other changed ones', () => {
  const set = [link('i-a', ireland, { cut: true }), link(frankfurt, ireland, { delayMs: 3 })];
  expect(linksOf([ireland, frankfurt], set)).toEqual([
    link(ireland, frankfurt),
    link(frankfurt, ireland, { delayMs: 3 }),
    link('i-a', ireland, { cut: true }),
  ]);
  expect(linksOf([ireland], [])).toEqual([]);
});

test('a delay towards the peers slows one direction of one instance, and not its clients', () => {
  const slow = [link('i-a', 'peers', { delayMs: 200 })];
  expect(paceBetween(slow, a, c).delayMs).toBe(200);
  for (const [from, to] of [
    [c, a],
    [a, a],
    [a, tool],
  ] as const)
    expect(paceBetween(slow, from, to).delayMs).toBe(0);
});

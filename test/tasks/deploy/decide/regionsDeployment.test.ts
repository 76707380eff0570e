import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { parseListedRegions } from '../../../../tasks/cluster/decide/regionStacks.ts';
import {
  droppedRegions,
  type RegionInUse,
  regionsRefusal,
  whyEntriesMoved,
} from '../../../../tasks/deploy/decide/regionsDeployment.ts';
import { forAll } from '../../../forAll.ts';

const [west, central, north] = ['eu-west-1', 'eu-central-1', 'eu-north-1'] as const;
const named = (...regions: string[]) => regions.map((region) => ({ region, members: 3 }));

describe('a region is removed', () => {
  test.each<[string, Parameters<typeof droppedRegions>, string[]]>([
    ['not by a first deployment', [undefined, [west]], []],
    ['not by the same deployment again', [named(west, central), [west, central]], []],
    ['not by one that adds another', [named(west), [west, central]], []],
    ['by one without a second region', [named(west, central), [west]], [central]],
    ['by one that names another second region', [named(west, central), [west, north]], [central]],
  ])('%s', (_what, [before, now], dropped) => expect(droppedRegions(before, now)).toEqual(dropped));

  test('if it was there before and is missing now, and in no other case', () => {
    const some = fc.subarray([west, central, north]);
    forAll(some, some, (before, now) => {
      for (const region of [west, central, north])
        expect(droppedRegions(named(...before), now).includes(region)).toBe(
          before.includes(region) && !now.includes(region),
        );
    });
  });
});

describe('a deployment that removes regions', () => {
  const before = parseListedRegions([west, central].join());
  const count = fc.nat({ max: 3 });
  const group = fc.record({ region: fc.constantFrom(central, north), instances: count, desiredCapacity: count });

  test('is rejected exactly while one of them has an instance or capacity, with its name', () => {
    forAll(fc.array(group, { maxLength: 2 }), (groups) => {
      const used = groups.filter(({ instances, desiredCapacity }) => instances + desiredCapacity > 0);
      const refusal = regionsRefusal('etcd', [west], groups, before);
      if (used.length === 0) expect(refusal).toBeNull();
      else expect(refusal).toContain(`still has ${used[0]?.instances} instances and`);
    });
  });

  test.each<[string, RegionInUse]>([
    ['an instance that is leaving', { region: central, instances: 1, desiredCapacity: 0 }],
    ['one that has not started yet', { region: central, instances: 0, desiredCapacity: 1 }],
  ])('is rejected for %s, with instructions', (_what, inUse) => {
    expect(regionsRefusal('audit', [west], [inUse], before)).toMatch(
      /contain only eu-west-1, but .* in eu-central-1.*{"leaveRegion": "eu-central-1".*etcd-audit-peering and etcd-audit-eu-central-1.*region-needed/,
    );
  });

  test('gets a reason that fits into CloudFormation’s limit of a thousand characters', () => {
    const inUse = { region: 'ap-southeast-1', instances: 7, desiredCapacity: 7 };
    const kept = ['ap-northeast-1', 'ap-southeast-2'];
    const three = parseListedRegions([...kept, inUse.region].join());
    expect(regionsRefusal('a'.repeat(28), kept, [inUse], three)?.length).toBeLessThan(900);
  });
});

describe('a deployment that changes the list of regions', () => {
  const listOf = (...entries: readonly (string | null)[]) =>
    entries.flatMap((region, entry) => (region === null ? [] : [{ region, entry }]));
  const retired = null;
  const [two, three] = [listOf(west, central), listOf(west, central, north)];

  test.each([
    ['adds a region at the end', two, three],
    ['drops the last one', three, two],
    ['retires the middle one', three, listOf(west, retired, north)],
    ['uses a retired one again', listOf(west, retired, north), three],
    ['replaces a retired one', listOf(west, retired, north), listOf(west, 'eu-west-3', north)],
    ['adds one after a retired one', listOf(west, retired, north), listOf(west, retired, north, 'eu-west-3')],
  ])('passes if it %s', (_what, before, wanted) => expect(whyEntriesMoved(before, wanted)).toBeNull());

  test.each([
    ['swaps the far regions', three, listOf(west, north, central), `${north} from regions.2 to regions.1`],
    ['drops the middle one', three, listOf(west, north), `${north} from regions.2 to regions.1`],
    ['drops a retired entry', listOf(west, retired, north), listOf(west, north), `${north} from regions.2`],
    ['inserts a region', two, listOf(west, north, central), `${central} from regions.1 to regions.2`],
  ])('is refused if it %s', (_what, before, wanted, move) => expect(whyEntriesMoved(before, wanted)).toContain(move));
});

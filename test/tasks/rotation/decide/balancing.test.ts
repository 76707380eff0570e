/** Whole rotations, against a group that breaks its ties between zones at random. */

import { expect, test } from '@jest/globals';
import { warnOfZones } from '../../../../tasks/cluster/decide/zones.ts';
import { withLeavingInstance } from '../../../../tasks/rotation/decide/balancing.ts';
import { buildFirstRecord } from '../../../../tasks/rotation/decide/rotationPlan.ts';
import { withReplacement } from '../../../../tasks/rotation/decide/rotationRecord.ts';
import { decideRotationStep } from '../../../../tasks/rotation/decide/rotationStep.ts';
import { seeded } from '../../../simulation/machinery/random.ts';
import { groupOf, instance, reportsOf } from './rotationFacts.ts';

const zones = ['a', 'b', 'c'];

/** Returns the most instances in one zone after each replacement, and the group at the end. */
function rotate(size: number, seed: number, named: 'all' | string[] = 'all', withCapacity = zones) {
  const random = seeded(seed);
  let instances = Array.from({ length: size }, (_, index) => instance(`i-${index}`, zones[index % 3]));
  const group = () => groupOf(instances, { zones, desiredCapacity: instances.length, maxSize: 9 });
  const ids = () => instances.map(({ instanceId }) => instanceId);
  const count = (zone: string) => instances.filter((one) => one.zone === zone).length;
  const request = { reason: 'test', instances: named };
  let record = buildFirstRecord(null, [group()], {
    cluster: '',
    execution: '',
    token: 1,
    now: '',
    request,
    resumes: false,
  });
  let leader = '';
  const fullest: number[] = [];
  for (;;) {
    if (!ids().includes(leader)) leader = random.pick(ids());
    ({ record } = decideRotationStep({ record, group: group(), reports: reportsOf(ids(), { leader }), now: '' }));
    if (record.current === undefined) return { fullest, group: group() };
    const fewest = Math.min(...withCapacity.map(count));
    const added = instance(`new-${fullest.length}`, random.pick(withCapacity.filter((zone) => count(zone) === fewest)));
    instances = [...instances, added];
    const current = withLeavingInstance(record.current, group(), added.instanceId);
    instances = instances.filter(({ instanceId }) => instanceId !== current.old);
    record = withReplacement({ ...record, current }, '');
    fullest.push(Math.max(...zones.map(count)));
  }
}

const seeds = Array.from({ length: 300 }, (_, index) => index + 1);

test.each([
  [3, 2],
  [5, 0],
  [7, 0],
])('a rotation of %i ends balanced, and a zone has the majority after at most %i replacements', (size, most) => {
  for (const { fullest, group } of seeds.map((seed) => rotate(size, seed))) {
    expect(warnOfZones([group])).toEqual({});
    expect(group.instances.filter(({ instanceId }) => instanceId.startsWith('i-'))).toEqual([]);
    expect(fullest.length).toBeLessThanOrEqual(size + 1);
    expect(fullest.filter((count) => count > size / 2).length).toBeLessThanOrEqual(most);
  }
});

test.each<['all' | string[], number]>([
  ['all', 4],
  [['i-2'], 1],
])('without capacity in a zone, a rotation of %j ends after %i replacements with a warning', (named, replacements) => {
  const { fullest, group } = rotate(3, 1, named, ['a', 'b']);
  expect(fullest).toHaveLength(replacements);
  expect(warnOfZones([group]).warnings).toEqual([expect.stringContaining('0 in c')]);
});

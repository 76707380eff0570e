/** The verdict on one region's members. test/cluster/regions/silentHome.long.test.ts runs the command. */

import { expect, test } from '@jest/globals';
import type { Description } from '../../../../../agent/protocol.ts';
import { outcomeText } from '../../../../../infra/cli/shared/form.ts';
import type { InstanceFacts } from '../../../../../infra/cli/status/facts.ts';
import { describeRegion } from '../../../../../infra/cli/status/print/regionView.ts';
import { judgeRegion } from '../../../../../infra/cli/status/verdict/regionStatus.ts';
import { partly } from '../../../../partly.ts';
import { agent, healthy, instance, leader } from '../healthy.ts';

/** The cluster has the voters 1, 2 and 3. Those that are not given are in other regions. */
function judge(...instances: readonly InstanceFacts[]) {
  const place = { cluster: 'etcd', region: 'eu-west-1', homeRegion: 'eu-north-1' };
  const status = judgeRegion({ ...place, at: healthy.at, instances });
  return { ...status, text: outcomeText(describeRegion(status)).replaceAll(/\s+/g, ' ') };
}

const reporting = (number: number, more: Partial<Description>) => instance(number, { agent: agent(number, more) });
const leaderless = (number: number, more: Partial<Description> = {}) =>
  reporting(number, { answersReads: false, seesNoLeader: true, ...more });
const unreached = instance(3, { agent: null, unreachable: 'not registered' });

test.each<[string, boolean | null, boolean, readonly InstanceFacts[]]>([
  ['healthy members', true, true, [instance(1), instance(2)]],
  ['one member that serves, and a silent agent', true, false, [instance(2), unreached]],
  ['members without a leader', false, false, [leaderless(2), leaderless(3)]],
  ['one member without a leader, and a silent agent', null, false, [leaderless(2), unreached]],
  ['no leader, and a terminated member', false, false, [leaderless(2), { ...unreached, isTerminated: true }]],
  ['no leader, and a successor that cannot start', false, false, [leaderless(2), instance(4, { agent: null })]],
  ['only a silent agent', null, false, [unreached]],
  ['a leader that answers no read', null, false, [reporting(1, { answersReads: false })]],
  ['no instance', null, false, []],
])('a region with %s serves: %s', (_, serves, ok, instances) => {
  expect(judge(...instances)).toMatchObject({ serves, ok, leader: serves ? leader : null });
});

test('members without a leader do not show that the cluster is down, unless the other voters are too few', () => {
  expect(judge(leaderless(3)).text).toContain('may still take writes');
  expect(judge(leaderless(2, { member: null }), leaderless(3, { member: null })).text).toContain('may still take');
  expect(judge(leaderless(2), leaderless(3)).text).not.toContain('may still take writes');
});

test('it names a leader in another region, and the certificate that expires first', () => {
  const [early, late] = ['2026-01-02T02:00:00.000Z', '2026-01-05T00:00:00.000Z'];
  const status = judge(
    reporting(2, { tls: partly({ endsAt: late, names: [] }) }),
    reporting(3, { tls: partly({ endsAt: early, names: [] }) }),
  );
  expect(status.certificatesExpireAt).toBe(early);
  expect(status.text).toMatch(new RegExp(`${late}.*${early}.*${leader}, in another region.* 24 h.*${early}`));
});

test('members that are no quorum by themselves point to the other regions', () => {
  expect(judge(instance(3)).text).toMatch(/1 of 3 are in eu-west-1.*each other region/);
  expect(judge(instance(2), instance(3)).text).not.toContain('each other region');
});

/** Which members the leader's agent writes to DNS while most voters fail their read. */
import { expect, test } from '@jest/globals';
import { runningDuties, until } from '../runningDuties.ts';

function leaderOfThree(regions: string) {
  const { world, calls } = runningDuties();
  const serve = (...names: string[]) => {
    world.members = world.members.map((member, at) => ({
      ...member,
      region: regions.charAt(at),
      healthy: names.includes(member.name),
    }));
  };
  return { serve, written: () => calls('dns').map(([, ...names]) => names.join()) };
}

test.each(['aaa', 'aab', 'abc'])(
  'two elections do not move all clients to one member, in regions %s',
  async (regions) => {
    const { serve, written } = leaderOfThree(regions);
    for (const second of [0, 20]) {
      await until(second + 1);
      serve('i-1');
      await until(second + 6);
      serve('i-1', 'i-2', 'i-3');
      await until(second + 11);
    }
    expect(new Set(written())).toEqual(new Set(['i-1,i-2,i-3']));
  },
);

test.each(['aaa', 'abc'])('clients get the only member that serves for two rounds, in regions %s', async (regions) => {
  const { serve, written } = leaderOfThree(regions);
  serve('i-1');
  await until(11);
  expect(written().at(-1)).toBe('i-1');
});

test('one failed member of three leaves DNS in the first round', async () => {
  const { serve, written } = leaderOfThree('abc');
  serve('i-1', 'i-3');
  await until(6);
  expect(written()).toEqual(['i-1,i-3']);
});

/** Partial failures in which the obvious remedy, or the obvious advice, does harm. */
import { test } from '@jest/globals';
import { peerPort } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { regionalServices } from '../../../cluster/support/darkRegion.ts';
import type { Plan } from './plan.ts';
import { runPlan } from './runPlan.ts';

const inThreeRegions = { seed: 1, members: [1, 1, 1], etcd: latestPatch('3.5'), lastsSeconds: 120 } as const;

const stories: Readonly<Record<string, Plan>> = {
  'a slow home keeps the names in two regions': {
    ...inThreeRegions,
    failures: [{ kind: 'slow', from: 'region 0', to: 'peers', roundTripMs: 600, afterSeconds: 0 }],
  },
  'leases last while no member can dial the home': {
    ...inThreeRegions,
    failures: [{ kind: 'closedPort', from: 'peers', to: 'region 0', port: peerPort, afterSeconds: 0 }],
    lastsSeconds: 320,
  },
  'the region that links the two others is not given up': {
    ...inThreeRegions,
    ledFrom: 2,
    failures: [
      { kind: 'cut', from: 'region 0', to: 'region 1', afterSeconds: 0 },
      { kind: 'services', at: 'region 2', names: regionalServices, how: 'fail', afterSeconds: 30 },
    ],
  },
  'the leadership goes around a cut link, over a slow one': {
    ...inThreeRegions,
    failures: [
      { kind: 'cut', from: 'region 0', to: 'region 1', afterSeconds: 0 },
      { kind: 'slow', from: 'region 0', to: 'region 2', roundTripMs: 800, afterSeconds: 0 },
    ],
  },
  'the leadership goes around a cut link': {
    ...inThreeRegions,
    failures: [{ kind: 'cut', from: 'region 0', to: 'region 1', afterSeconds: 0 }],
  },
};

test.each(Object.entries(stories))('%s', (_, plan) => runPlan(plan), 900_000);

import { expect, test } from '@jest/globals';
import type { AdoptionPhase, OldCluster } from '#model/record/adoption.ts';
import { buildAdoptionReport } from '../../../tasks/adoption/decide/adoptionPhases.ts';
import { buildAdoptionPlan } from '../../../tasks/adoption/decide/adoptionPlan.ts';
import { adoptionInput } from '../../../tasks/adoption/decide/adoptionRequest.ts';
import type { AdoptionRequest } from '../../../tasks/adoption/tasks.ts';
import { factsWith } from './facts.ts';

const old = buildAdoptionPlan(factsWith()).old as OldCluster;
const { group: _, ...withoutGroup } = old;
const inUse = [
  { member: 'old1', address: '10.0.0.1', requests: 7, streams: 2 },
  { member: 'old2', address: '10.0.0.2', requests: null, streams: 0 },
];
const report = (phase: AdoptionPhase, action: AdoptionRequest['action'], more: object = {}) =>
  buildAdoptionReport('etcd', { phase, old, beganAt: '', ...more }, { action, isConfirmed: false }, undefined);

test('the report names the members with clients, as long as they serve', () => {
  expect(report('serving', 'adopt', { inUse })).toMatchObject({
    cluster: 'etcd',
    phase: 'serving',
    oldMembers: ['old1', 'old2', 'old3'],
    inUse: [
      'old1 (10.0.0.1): 7 requests during the observation, 2 open watches or lease streams',
      'old2 (10.0.0.2) does not answer, so its clients are unknown',
    ],
  });
  expect(report('adopted', 'adopt', { inUse }).inUse).toEqual([]);
});

test('the report is empty if no adoption has begun', () =>
  expect(buildAdoptionReport('etcd', null, { action: 'abandon', isConfirmed: false }, undefined)).toEqual({
    cluster: 'etcd',
    phase: 'none',
    oldMembers: [],
    inUse: [],
    next: [],
  }));

const afterwards = ['set etcdVersion to 3.2.32', 'docs/adopting.md#afterwards'];
test.each<[AdoptionPhase, AdoptionRequest['action'], string[], object]>([
  ['serving', 'adopt', ['Confirm the adoption', 'can still be undone'], {}],
  ['serving', 'adopt', ['Point the clients', 'Confirm the adoption', 'can still be undone'], { inUse }],
  ['serving', 'abandon', ['has not ended', 'can still be undone'], {}],
  ['removing', 'abandon', ['has not ended'], {}],
  ['rolledBack', 'abandon', ['The old cluster is as it was'], {}],
  ['adopted', 'adopt', ['Terminate the old instances', ...afterwards], {}],
  ['adopted', 'adopt', ['Stop etcd on the old hosts', ...afterwards], { old: withoutGroup }],
  ['finished', 'finish', afterwards, {}],
  [
    'finished',
    'finish',
    ['restart one at a time', 'the new ca.crt', ...afterwards],
    { old: { ...old, transport: 'tls' } },
  ],
])('in the phase %s after %s, the next steps are %j', (phase, action, steps, more) =>
  expect(report(phase, action, more).next).toEqual(steps.map((step) => expect.stringContaining(step))),
);

const [confirm, rollBack, resume] = [{ confirm: 'etcd' }, { action: 'rollBack' }, { action: 'resume' }];
test.each<[AdoptionPhase, AdoptionRequest['action'], object[], object]>([
  ['serving', 'adopt', [confirm, rollBack], {}],
  ['serving', 'adopt', [confirm, { ...confirm, ignore: ['clients'] }, rollBack], { inUse }],
  ['serving', 'resume', [confirm, { ...confirm, emptyGroup: false }, rollBack], { emptiesGroup: true }],
  ['serving', 'abandon', [resume, rollBack], {}],
  ['removing', 'abandon', [resume], {}],
  ['rolledBack', 'rollBack', [{}], {}],
  ['adopted', 'adopt', [{ action: 'finish' }], {}],
  ['finished', 'finish', [], {}],
])('in the phase %s after %s, the ways have the valid inputs %j', (phase, action, inputs, more) => {
  const { ways = [] } = report(phase, action, more);
  expect(ways.map(({ input }) => input)).toEqual(inputs);
  for (const { kind, input } of ways)
    expect(adoptionInput.refusal({ ...(kind === 'amend' && { action }), ...input })).toBeNull();
});

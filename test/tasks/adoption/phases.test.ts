import { describe, expect, test } from 'vitest';
import { type AdoptionPhase, backwardPhases, forwardPhases, type OldCluster } from '#etcd/adoption.ts';
import {
  actionRefusal,
  begunAdoption,
  isNewAdoption,
  reportOf,
} from '../../../tasks/adoption/decide/adoptionPhases.ts';
import { adoptionPlan } from '../../../tasks/adoption/decide/adoptionPlan.ts';
import { checkAdoptionInput } from '../../../tasks/adoption/decide/adoptionRequest.ts';
import { adoptionChangeRefusal } from '../../../tasks/deploy/decide/adoptionDeployment.ts';
import { adoptionObstacles } from '../../../tasks/recovery/decide/recoveryPlan.ts';
import { factsWith } from './facts.ts';

const old = adoptionPlan(factsWith()).old as OldCluster;
const inPhase = (phase: AdoptionPhase | 'none') => (phase === 'none' ? null : { phase, old, beganAt: '' });
const request = (input: object) => checkAdoptionInput(input, 'etcd');
const phases = ['none', ...forwardPhases, ...backwardPhases] as const;

/** Returns the phase in which an execution begins, for each phase that allows its input. */
function transitions(input: object, holdsLock = false): string {
  const allowed = phases.filter((phase) => actionRefusal(inPhase(phase), request(input), holdsLock) === null);
  const next = (phase: (typeof phases)[number]) => {
    const fresh = isNewAdoption(inPhase(phase), request(input), holdsLock) ? inPhase('preparing') : null;
    return begunAdoption(inPhase(phase), request(input), fresh)?.phase ?? 'none';
  };
  return allowed.map((phase) => (next(phase) === phase ? phase : `${phase}>${next(phase)}`)).join(' ');
}

describe('the actions of AdoptCluster', () => {
  test.each([
    [{}, 'none>preparing preparing joining serving removing leaving>joining rolledBack>preparing'],
    [{ confirm: 'etcd' }, 'none>preparing preparing joining serving removing'],
    [{ action: 'resume' }, 'preparing joining serving removing leaving releasing'],
    [{ action: 'abandon' }, 'preparing joining serving removing leaving releasing'],
    [{ action: 'rollBack' }, 'preparing>releasing joining>leaving serving>leaving leaving releasing'],
    [{ action: 'finish' }, 'adopted finished'],
  ])('%j', (input, expected) => expect(transitions(input)).toBe(expected));

  test('an execution that has ended with the lock can be resumed in every phase', () =>
    expect(transitions({ action: 'resume' }, true)).toBe(['none>preparing', ...phases.slice(1)].join(' ')));

  test('a rollback fails if another execution has confirmed since its plan', () =>
    expect(() => begunAdoption(inPhase('removing'), request({ action: 'rollBack' }), null)).toThrow('no way back'));

  test.each([
    [{ confirm: 'other' }, 'confirm is "other"; allowed: "etcd"'],
    [{ confirm: true }, 'confirm must be the name of the cluster'],
    [{ action: 'undo' }, 'action must be'],
    [{ action: 'rollBack', confirm: 'etcd' }, 'confirm must be omitted with the action "rollBack"'],
    [{ ignore: ['quorum'] }, 'ignore must be a list with "clients" or "memory"'],
    [{ observeSeconds: 0 }, 'observeSeconds must be a whole number from 1 to 900'],
    [{ observeSeconds: 901 }, 'observeSeconds must be'],
  ])('refuse %j', (input, message) => expect(() => request(input)).toThrow(message));
});

test('the report names the members with clients, and the next inputs', () => {
  const inUse = [{ member: 'old1', address: '10.0.0.1', requests: 7, streams: 2 }];
  const report = (phase: AdoptionPhase) =>
    reportOf('etcd', { phase, old, beganAt: '', inUse }, request({}), factsWith().legacyNames);
  expect(report('serving').inUse).toEqual([expect.stringMatching(/^old1 \(10.0.0.1\): 7 requests.* 2 open watches/)]);
  expect(report('serving').next.join()).toMatch(/"ignore".*"confirm": "etcd".*"rollBack"/);
  expect(report('adopted').inUse).toEqual([]);
  expect(report('adopted').next.join()).toMatch(/"finish".*old-group.*etcdVersion to 3.2.32.*legacyNames/);
  expect(report('finished').next.join()).not.toContain('"finish"');
});

test('RecoverCluster refuses the phases in which no instance would start with its data', () => {
  const refused = phases.filter((phase) => adoptionObstacles(inPhase(phase)).length > 0);
  expect(refused).toEqual(['preparing', ...backwardPhases]);
  expect(adoptionObstacles(inPhase('leaving')).join()).toContain('{"action": "adopt"}');
});

describe('a deployment during an adoption', () => {
  const { legacyNames } = factsWith();
  const adopt = { endpoints: ['a', 'b'], cidrs: ['c'], stack: 'old' };
  const refusal = (after: object) => adoptionChangeRefusal({ adopt, ...(legacyNames && { legacyNames }) }, after);

  test('can allow more old members', () =>
    expect(refusal({ adopt: { ...adopt, endpoints: ['b', 'a', 'x'], cidrs: ['c', 'y'] }, legacyNames })).toBeNull());

  test.each([
    [{ legacyNames }, 'removes adopt:'],
    [{ adopt }, 'changes legacyNames:'],
    [{ legacyNames, adopt: { ...adopt, stack: 'other' } }, 'changes adopt.stack:'],
    [{ legacyNames, adopt: { ...adopt, endpoints: ['a'] } }, 'removes b from adopt.endpoints:'],
    [{ legacyNames, adopt: { ...adopt, cidrs: [] } }, 'removes c from adopt.cidrs:'],
  ])('is refused with %j', (after, text) => expect(refusal(after)).toContain(text));

  test('cannot add the old names, which a rollback could not restore', () =>
    expect(adoptionChangeRefusal({ adopt }, { adopt, ...(legacyNames && { legacyNames }) })).toContain('legacyNames'));
});

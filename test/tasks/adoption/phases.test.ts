import { describe, expect, test } from '@jest/globals';
import { type AdoptionPhase, backwardPhases, forwardPhases, type OldCluster } from '#model/record/adoption.ts';
import {
  buildBegunAdoption,
  isNewAdoption,
  planContinuation,
  whyActionIsRefused,
} from '../../../tasks/adoption/decide/adoptionPhases.ts';
import { buildAdoptionPlan } from '../../../tasks/adoption/decide/adoptionPlan.ts';
import { adoptionInput, checkAdoptionInput } from '../../../tasks/adoption/decide/adoptionRequest.ts';
import { adoptionChangeRefusal } from '../../../tasks/deploy/decide/adoptionDeployment.ts';
import { listAdoptionObstacles } from '../../../tasks/recovery/decide/recoveryPlan.ts';
import { factsWith } from './facts.ts';

const old = buildAdoptionPlan(factsWith()).old as OldCluster;
const inPhase = (phase: AdoptionPhase | 'none') => (phase === 'none' ? null : { phase, old, beganAt: '' });
const request = (input: object) => checkAdoptionInput(input, 'etcd');
const phases = ['none', ...forwardPhases, ...backwardPhases] as const;

/** Returns the phase in which an execution begins, for each phase that allows its input. */
function transitions(input: object, holdsLock = false): string {
  const allowed = phases.filter((phase) => whyActionIsRefused(inPhase(phase), request(input), holdsLock) === null);
  const next = (phase: (typeof phases)[number]) => {
    const fresh = isNewAdoption(inPhase(phase), request(input), holdsLock) ? inPhase('preparing') : null;
    return buildBegunAdoption(inPhase(phase), request(input), fresh)?.phase ?? 'none';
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

  test.each([
    ['adopt', true, ['none', 'rolledBack']],
    ['resume', true, ['none']],
    ['resume', false, []],
    ['rollBack', true, []],
    ['abandon', true, []],
  ])('%s, with the lock of an ended execution: %s, needs the preflight in %j', (action, holdsLock, expected) =>
    expect(phases.filter((phase) => isNewAdoption(inPhase(phase), request({ action }), holdsLock))).toEqual(expected),
  );

  test.each([
    ['adopted', {}, false, 'the cluster is adopted already'],
    ['adopted', {}, true, null],
    [
      'adopted',
      { action: 'resume' },
      false,
      'no adoption is under way (phase adopted), so the action resume has nothing to do',
    ],
    ['serving', { action: 'finish' }, true, 'the old members have not left yet (phase serving)'],
  ] as const)(
    'in the phase %s, %j with the lock of an ended execution: %s, is refused with: %s',
    (phase, input, holdsLock, text) => expect(whyActionIsRefused(inPhase(phase), request(input), holdsLock)).toBe(text),
  );

  const { group: _, ...withoutGroup } = old;
  test.each([
    ['adopt', inPhase('serving'), 'Continue from the phase serving.'],
    ['adopt', inPhase('leaving'), 'Reverse the rollback'],
    ['resume', inPhase('leaving'), 'Continue from the phase leaving.'],
    ['rollBack', inPhase('serving'), 'Restore the old DNS records'],
    ['abandon', null, 'Release the lock.'],
    ['finish', inPhase('adopted'), 'Set the size of old-group to 0.'],
    ['finish', { phase: 'adopted', old: withoutGroup, beganAt: '' }, 'End the adoption.'],
  ] as const)('the plan to %s an adoption that has begun begins with its step (%#)', (action, adoption, step) =>
    expect(planContinuation('etcd', adoption, request({ action }), {})).toEqual({
      cluster: 'etcd',
      warnings: [],
      old: null,
      ...(action === 'resume' && { completes: 'rollBack' }),
      ...(action === 'adopt' && { ways: [expect.objectContaining({ kind: 'amend', input: { emptyGroup: true } })] }),
      steps: [
        step,
        ...(['adopt', 'resume'].includes(action) && (action === 'adopt' || adoption?.phase !== 'leaving')
          ? ['Leave the instances of old-group running']
          : []),
      ].map((text) => expect.stringContaining(text)),
    }),
  );

  test('have defaults that confirm and ignore nothing, and the example changes nothing', () => {
    const defaults = { action: 'adopt', isConfirmed: false, ignore: [], observeSeconds: 60, dryRun: false };
    expect(request({})).toEqual(defaults);
    expect(request({ action: 'resume', confirm: 'etcd' })).toEqual({
      ...defaults,
      action: 'resume',
      isConfirmed: true,
    });
    expect(request(adoptionInput.example)).toEqual({ ...defaults, dryRun: true });
  });

  test.each([{ observeSeconds: 1 }, { observeSeconds: 900 }, { ignore: ['clients', 'memory'] }])(
    'accept %j',
    (input) => {
      expect(adoptionInput.refusal(input)).toBeNull();
      expect(request(input)).toMatchObject(input);
    },
  );

  test('a rollback fails if another execution has confirmed since its plan', () =>
    expect(() => buildBegunAdoption(inPhase('removing'), request({ action: 'rollBack' }), null)).toThrow(
      'no way back',
    ));

  test.each([
    [{ confirm: 'other' }, 'confirm is "other"; allowed: "etcd"'],
    [{ confirm: true }, 'confirm is true; allowed: the name of the cluster'],
    [{ action: 'undo' }, 'action is "undo"; allowed:'],
    [{ action: 'rollBack', confirm: 'etcd' }, 'confirm must be omitted with the action "rollBack"'],
    [{ ignore: ['quorum'] }, 'ignore contains "quorum"; allowed: a list with "clients", "limits" or "memory"'],
    [{ ignore: ['clients', 'quorum'] }, 'ignore contains "quorum"'],
    [{ ignore: true }, 'ignore is true; allowed: a list'],
    [{ observeSeconds: 1.5 }, 'observeSeconds is 1.5'],
    [{ observeSeconds: 0 }, 'observeSeconds is 0; allowed: a whole number from 1 to 900'],
    [{ observeSeconds: 901 }, 'observeSeconds is 901'],
  ])('refuse %j', (input, message) => expect(() => request(input)).toThrow(message));
});

test('RecoverCluster refuses the phases in which no instance would start with its data', () => {
  const refused = phases.filter((phase) => listAdoptionObstacles(inPhase(phase)).length > 0);
  expect(refused).toEqual(['preparing', ...backwardPhases]);
  expect(listAdoptionObstacles(inPhase('leaving'))).toMatchObject([{ ways: [{ input: { action: 'adopt' } }] }]);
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

import { describe, expect, test } from '@jest/globals';
import type { MemberSurvey } from '../../../../tasks/cluster/decide/clusterFacts.ts';
import { chooseMember } from '../../../../tasks/cluster/decide/nextMember.ts';
import { upgradeTo } from '../../../../tasks/upgrade/decide/memberUpgrade.ts';
import type { Hop } from '../../../../tasks/upgrade/tasks.ts';
import { partly } from '../../../partly.ts';
import { names, silentSurvey, surveyOf } from './surveys.ts';

const upgrade = upgradeTo(partly<Hop>({ to: '3.6.17', snapshotCount: 0, v2Api: false }));

describe('the next member', () => {
  const next = (surveys: readonly MemberSurvey[]) => chooseMember(surveys, upgrade);
  const done = { version: '3.6.17' };

  test('is a follower first, the leader last', () => {
    expect(next(names.map((name) => surveyOf(name)))).toMatchObject({
      next: { member: 'i-1', leads: false, remaining: 3 },
    });
    expect(next([surveyOf('i-1', done), surveyOf('i-2', done), surveyOf('i-3')])).toMatchObject({
      next: { member: 'i-3', leads: true },
    });
    expect(next(names.map((name) => surveyOf(name, done)))).toEqual({
      verdict: 'chosen',
      next: { step: 'done', member: '', leads: false, remaining: 0, members: names, later: [] },
    });
  });

  test('is one that runs the release with other flags', () => {
    expect(
      next([surveyOf('i-1', done, { snapshotCount: 100 }), surveyOf('i-2', done), surveyOf('i-3', done)]),
    ).toMatchObject({
      next: { member: 'i-1', remaining: 1 },
    });
  });

  test('is the only unhealthy one, even if it was swapped already, and none while two are unhealthy', () => {
    const unwell = { unwell: 'i-2 sees no leader' };
    expect(next([surveyOf('i-1'), surveyOf('i-2', { ...unwell, ...done }), surveyOf('i-3')])).toMatchObject({
      next: { member: 'i-2' },
    });
    expect(next([surveyOf('i-1'), surveyOf('i-2', unwell), surveyOf('i-3')])).toMatchObject({
      next: { member: 'i-2' },
    });
    expect(next([surveyOf('i-1', { unwell: 'x' }), surveyOf('i-2', unwell), surveyOf('i-3')])).toMatchObject({
      verdict: 'halted',
    });
    expect(next([silentSurvey('i-1'), surveyOf('i-2', done), surveyOf('i-3', done)])).toMatchObject({
      next: { member: 'i-1' },
    });
  });
});

describe('the member of the last step', () => {
  test('is not chosen again, since its command has ended and would return the same result', () => {
    const done = { version: '3.6.17' };
    const unhealthy = [surveyOf('i-1', { ...done, unwell: 'i-1 is slow' }), surveyOf('i-2'), surveyOf('i-3')];
    expect(chooseMember(unhealthy, upgrade, 'i-1')).toEqual({
      verdict: 'halted',
      problems: ['i-1 is still not in the expected state after its upgrade', 'i-1 is slow'].map((text) => ({
        text,
        member: 'i-1',
      })),
    });
    const undone = names.map((name) => surveyOf(name));
    expect(chooseMember(undone, upgrade, 'i-1')).toMatchObject({ verdict: 'halted' });
    expect(chooseMember(undone, upgrade, 'i-3')).toMatchObject({ next: { member: 'i-1' } });
  });

  test('is chosen if it is the only member and does not respond, since no other member lists it', () => {
    const alone = surveyOf('i-1', { unwell: 'i-1: etcd does not run' });
    Object.assign(alone.survey?.description ?? {}, { member: null });
    expect(chooseMember([alone], upgrade)).toMatchObject({ next: { member: 'i-1' } });
  });
});

describe('the members', () => {
  test('must have their instances in the group: if one is missing, none is upgraded', () => {
    const lost = ['i-1', 'i-2'].map((name) => surveyOf(name));
    expect(chooseMember(lost, upgrade)).toEqual({
      verdict: 'halted',
      problems: [{ text: 'the member i-3 has no instance in the Auto Scaling group', member: 'i-3' }],
    });
    const replaced = [...lost, surveyOf('i-4', { unwell: 'i-4 waits' })];
    expect(chooseMember(replaced, upgrade)).toEqual({
      verdict: 'halted',
      problems: [
        { text: 'the member i-3 has no instance in the Auto Scaling group', member: 'i-3' },
        { text: 'i-4 is not a member', member: 'i-4' },
      ],
    });
  });
});

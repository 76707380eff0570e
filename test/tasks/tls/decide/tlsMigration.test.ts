import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { type TransportMode, transports } from '#model/record/start.ts';
import { formatFinding } from '#model/reports/findings.ts';
import type { MemberSecurity } from '../../../../agent/protocol.ts';
import type { ClusterFacts } from '../../../../tasks/cluster/decide/clusterFacts.ts';
import { chooseMember } from '../../../../tasks/cluster/decide/nextMember.ts';
import { securityCommandId } from '../../../../tasks/executions/decide/commandIds.ts';
import { fits, reconfigureTo } from '../../../../tasks/tls/decide/memberSecurity.ts';
import {
  buildBegunMigration,
  buildEndedMigration,
  buildMigrationPlan,
  chooseNextTransport,
  findServedTransport,
  listTransportsBetween,
  migrationProblems,
} from '../../../../tasks/tls/decide/tlsMigration.ts';
import { forAll } from '../../../forAll.ts';
import { partly } from '../../../partly.ts';
import { factsOf, names, silentSurvey, surveyOf as surveyed } from '../../cluster/decide/surveys.ts';
import type { Seen } from '../../rotation/decide/rotationFacts.ts';

const [one, two] = ['1'.repeat(64), '2'.repeat(64)];

const surveyOf = (name: string, security: Partial<MemberSecurity> = {}, seen: Seen = {}) =>
  surveyed(name, seen, { security: { transport: 'plain', trusted: [], issuer: '', endsAt: null, ...security } });
const serving = (...served: readonly TransportMode[]) =>
  served.map((transport, at) => surveyOf(names[at] ?? '', { transport }));
const wanted = (transport: TransportMode, trusted: readonly string[] = [], issuer = '') => ({
  transport,
  trusted,
  issuer,
});
const silent = silentSurvey('i-1');

describe('the next step', () => {
  test.each<[TransportMode[], TransportMode, TransportMode | null]>([
    [['plain', 'plain', 'plain'], 'both', 'both'],
    [['plain', 'plain', 'plain'], 'tls', 'both'],
    [['both', 'both', 'both'], 'tls', 'tls'],
    [['tls', 'tls', 'tls'], 'tls', null],
    [['plain', 'both', 'both'], 'tls', 'both'],
    [['both', 'tls', 'both'], 'tls', 'both'],
    [['both', 'tls', 'both'], 'plain', 'both'],
    [['plain', 'both', 'plain'], 'plain', 'both'],
    [['tls', 'tls', 'tls'], 'plain', 'both'],
  ])('of members that serve %j, towards %s, is %s', (served, to, next) => {
    expect(chooseNextTransport(serving(...served), to)).toBe(next);
  });

  test('completes a migration from any state, and never mixes members with only TLS and only HTTP', () => {
    const anywhere = fc.array(fc.constantFrom(...transports), { minLength: 3, maxLength: 3 });
    forAll(anywhere, fc.constantFrom(...transports), fc.nat(3), (from, to, stopsAt) => {
      const served = [...from];
      const isSplit = () => served.includes('plain') && served.includes('tls');
      // A migration only leaves members that are one step apart.
      if (isSplit()) return;
      for (let steps = 0; ; steps++) {
        expect(steps).toBeLessThanOrEqual(4);
        const next = chooseNextTransport(serving(...served), to);
        if (next === null) break;
        for (const at of [0, 1, 2].slice(0, steps === 0 ? stopsAt + 1 : 3)) {
          served[at] = next;
          expect(isSplit()).toBe(false);
        }
      }
      expect(served).toEqual([to, to, to]);
    });
  });

  test('does not exist in a plan for members at the target, and a silent member does not count', () => {
    const surveys = serving('tls', 'tls', 'tls');
    expect(buildMigrationPlan({ surveys }, { to: 'tls' }, 'etcd')).toMatchObject({ transports: [], steps: [] });
    expect(findServedTransport([silent, ...surveys.slice(1)])).toBe('tls');
  });

  test('is part of a plan with all steps', () => {
    expect(listTransportsBetween('tls', 'plain')).toEqual(['both', 'plain']);
    const plan = buildMigrationPlan({ surveys: serving('plain', 'plain', 'plain') }, { to: 'tls' }, 'etcd');
    expect(plan).toMatchObject({ from: 'plain', to: 'tls', transports: ['both', 'tls'] });
    expect(plan.order.map(({ member, leads }) => [member, leads])).toEqual([
      ['i-1', false],
      ['i-2', false],
      ['i-3', true],
    ]);
    expect(plan.steps[1]).toContain('reject clients without a certificate of the cluster');
    expect(findServedTransport(serving('tls', 'both', 'tls'))).toBe('both');
  });
});

describe('the next member', () => {
  const both = reconfigureTo(wanted('both'));

  test.each([
    [{ transport: 'tls' as const }, wanted('tls'), true],
    [{ transport: 'both' as const }, wanted('tls'), false],
    [{ transport: 'tls' as const, trusted: [two, one], issuer: one }, wanted('tls', [one, two]), true],
    [{ transport: 'tls' as const, trusted: [one], issuer: one }, wanted('tls', [one, two]), false],
    [{ transport: 'tls' as const, trusted: [one, two], issuer: one }, wanted('tls', [one, two], two), false],
    [{ transport: 'tls' as const, trusted: [one, two], issuer: two }, wanted('tls', [one, two], two), true],
  ])('%j matches %j: %s', (has, want, fit) => {
    expect(fits({ trusted: [], issuer: '', endsAt: null, ...has }, want)).toBe(fit);
  });

  test('is a follower first, the leader last, and none at the end', () => {
    const next = (served: readonly TransportMode[], previous = '') => chooseMember(serving(...served), both, previous);
    expect(next(['plain', 'plain', 'plain'])).toMatchObject({ next: { member: 'i-1', leads: false, remaining: 3 } });
    expect(next(['both', 'plain', 'plain'], 'i-1')).toMatchObject({ next: { member: 'i-2', remaining: 2 } });
    expect(next(['both', 'both', 'plain'], 'i-2')).toMatchObject({ next: { member: 'i-3', leads: true } });
    expect(next(['both', 'both', 'both'], 'i-3')).toMatchObject({ next: { step: 'done', member: '' } });
  });

  test('is the unhealthy one, even if it serves the requested transport; with two of them there is none', () => {
    const unhealthy = { unwell: 'it hangs' };
    const surveys = [surveyOf('i-1'), surveyOf('i-2', { transport: 'both' }, unhealthy), surveyOf('i-3')];
    expect(chooseMember(surveys, both)).toMatchObject({ next: { step: 'reconfigure', member: 'i-2' } });
    expect(chooseMember(surveys, both, 'i-2')).toMatchObject({ verdict: 'halted' });
    const two = [surveyOf('i-1', {}, unhealthy), surveyOf('i-2', {}, unhealthy), surveyOf('i-3')];
    expect(chooseMember(two, both)).toMatchObject({ verdict: 'halted' });
    expect(chooseMember([silent, surveyOf('i-2'), surveyOf('i-3')], both)).toMatchObject({
      verdict: 'halted',
    });
  });

  test('is never the one whose step has just ended', () => {
    expect(chooseMember(serving('plain', 'plain', 'plain'), both, 'i-1')).toEqual({
      verdict: 'halted',
      problems: [
        { text: 'i-1 is still not in the expected state after its reconfiguration', member: 'i-1' },
        'its transport or its certificates differ from the requested ones',
      ],
    });
  });

  test('gets a different command id for each target state', () => {
    const id = (want: Parameters<typeof securityCommandId>[1]) =>
      securityCommandId('arn:aws:states:x:execution:m:run', want, 'i-1');
    const ids = [
      wanted('both'),
      wanted('tls'),
      wanted('tls', [one]),
      wanted('tls', [one, two]),
      wanted('tls', [one, two], two),
    ].map(id);
    expect(new Set(ids).size).toBe(5);
    for (const text of ids) expect(text).toMatch(/^[\w.:@/-]{1,300}$/);
  });
});

describe('a preflight', () => {
  const facts = (changes: Partial<ClusterFacts> = {}) => factsOf(serving('plain', 'plain', 'plain'), changes);
  const all = (changes: Partial<ClusterFacts>) => {
    const { lasting, passing } = migrationProblems(facts(changes));
    return [...lasting, ...passing].map(formatFinding).join('; ');
  };

  test('accepts a healthy cluster', () => {
    expect(migrationProblems(facts())).toEqual({ lasting: [], passing: [] });
  });

  test('reports all problems', () => {
    expect(all({ bootstrap: null })).toContain('is not marked as created');
    expect(
      all({
        lock: partly<ClusterFacts['lock']>({
          holder: 'another-execution',
          takenAt: 'then',
          purpose: 'RotateInstances',
        }),
      }),
    ).toContain('(another-execution) has held the operation lock');
    expect(all({ upgrade: partly<ClusterFacts['upgrade']>({ beganAt: 'then' }) })).toContain(
      'the upgrade that started at then has not ended',
    );
    expect(all({ rotation: partly<ClusterFacts['rotation']>({ beganAt: 'then' }) })).toContain(
      'has not restored the Auto Scaling group',
    );
    const old = surveyOf('i-1', {}, { version: '2.0.0' });
    expect(all({ surveys: [old, surveyOf('i-2'), surveyOf('i-3')] })).toContain('upgrade to 2.0.5 or later first');
    expect(all({ surveys: [silent, surveyOf('i-2'), surveyOf('i-3')] })).toContain('i-1 does not answer: no answer');
    expect(all({ surveys: [...serving('plain', 'plain'), surveyOf('i-3', {}, { unwell: 'it hangs' })] })).not.toBe('');
  });
});

describe('the record of a migration', () => {
  const begun = { cluster: 'etcd', execution: 'run', token: 3, now: 'now', from: 'plain', to: 'tls' } as const;
  const first = buildBegunMigration(null, begun);

  test('has the target until the migration ends', () => {
    expect(first).toMatchObject({ item: 'transport', token: 3, settled: 'plain', moving: 'tls', beganAt: 'now' });
    expect(buildEndedMigration(first, 'then', false)).toEqual({
      ...first,
      moving: undefined,
      settled: 'tls',
      endedAt: 'then',
    });
    expect('moving' in buildEndedMigration(first, 'then', false)).toBe(false);
  });

  test('keeps its start time when it is resumed, and stays in progress when it is abandoned', () => {
    expect(buildBegunMigration(first, { ...begun, token: 4, now: 'later' })).toMatchObject({
      token: 4,
      beganAt: 'now',
    });
    expect(buildBegunMigration(first, { ...begun, to: 'plain', now: 'later' })).toMatchObject({
      moving: 'plain',
      beganAt: 'later',
    });
    const left = buildEndedMigration(first, 'then', true);
    expect(left).toMatchObject({ moving: 'tls', settled: 'plain', endedAt: 'then' });
    expect(buildBegunMigration(left, { ...begun, now: 'later' })).toMatchObject({ beganAt: 'later', moving: 'tls' });
    expect('endedAt' in buildBegunMigration(left, { ...begun, now: 'later' })).toBe(false);
  });
});

test.each<[TransportMode, boolean, boolean]>([
  ['plain', true, true],
  ['plain', false, false],
  ['both', true, false],
])('a migration to %s, with authentication enabled on one member: %s, is refused: %s', (to, authEnabled, refused) => {
  const surveys = [surveyed('i-1', {}, { authEnabled }), surveyed('i-2'), surveyed('i-3')];
  const { lasting } = migrationProblems(factsOf(surveys), to);
  expect(
    lasting.some((problem) => formatFinding(problem).includes('agents authenticate with TLS: disable it first')),
  ).toBe(refused);
});

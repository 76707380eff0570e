/** What a rotation of the certificate authority would do, and when it is refused. */

import { describe, expect, test } from '@jest/globals';
import { formatFinding } from '#model/reports/findings.ts';
import type { MemberSecurity } from '../../../../agent/protocol.ts';
import type { AuthorityState } from '../../../../tasks/certificates/tasks.ts';
import type { MemberSurvey } from '../../../../tasks/cluster/decide/clusterFacts.ts';
import {
  authorityProblems,
  planAbandonedAuthority,
  planAuthorityRotation,
} from '../../../../tasks/tls/decide/authorityPlan.ts';
import { authorityInput } from '../../../../tasks/tls/decide/authorityRequest.ts';
import type { CheckedAuthorityRotation } from '../../../../tasks/tls/tasks.ts';
import { factsOf, names, silentSurvey, surveyOf } from '../../cluster/decide/surveys.ts';

const print = (generation: number) => `print-${generation}`;

const survey = (name: string, security: Partial<MemberSecurity>) =>
  surveyOf(name, {}, { security: { transport: 'tls', trusted: [], issuer: '', endsAt: null, ...security } });
/** @param shows generation that signed the certificate of each member */
const members = (trusted: readonly number[], shows: number) =>
  names.map((name) => survey(name, { trusted: trusted.map(print), issuer: print(shows) }));

/**
 * @param withoutNewAuthority clients that delay signing
 * @param withOldCertificate clients that delay the removal of the old CA
 */
function state(
  trusted: readonly number[],
  deployed: readonly number[],
  withoutNewAuthority = 0,
  withOldCertificate = 0,
): AuthorityState {
  const waited = (count: number) => ({ count, first: [] });
  return {
    authorities: trusted.map((generation) => ({
      generation,
      fingerprint: print(generation),
      madeAt: '',
      notAfter: '',
    })),
    deployed,
    clients: deployed.map((generation) => ({
      generation,
      withoutNewAuthority: waited(withoutNewAuthority),
      withOldCertificate: waited(withOldCertificate),
    })),
  };
}

const request = (input: object = {}): CheckedAuthorityRotation => authorityInput.read(input);
const plan = (stands: AuthorityState, seen: readonly MemberSurvey[], input: object = {}) =>
  planAuthorityRotation(stands, seen, request(input), 'etcd');
const back = { action: 'rollBack' };
const planned = (wanted: number, trusted: readonly number[], steps: readonly string[]) => ({
  verdict: 'planned',
  plan: { cluster: 'etcd', wanted, trusted, steps: steps.map((step) => expect.stringContaining(step)) },
});
const refused = (why: string) => ({ verdict: 'refused', why: expect.stringContaining(why) });
const refusedWithWay = (text: string) => ({
  verdict: 'refused',
  why: { text: expect.stringContaining(text), ways: [{ machine: 'RotateCertificateAuthority' }] },
});

const trustsToo = 'generation 2 in addition to 1';
const restart = 'if they do not trust both yet';
const [signs1, signs] = ['Sign with generation 1', 'Sign with generation 2'];
const [alone1, alone] = ['Trust only generation 1', 'Trust only generation 2'];

describe('a rotation', () => {
  test.each<[string, AuthorityState, readonly MemberSurvey[], object, object]>([
    ['begins', state([1], [1, 2]), members([1], 1), {}, planned(2, [1], [trustsToo, restart, signs, alone])],
    ['continues with members', state([1, 2], [1, 2]), members([1], 1), {}, planned(2, [1, 2], [restart, signs, alone])],
    ['continues once it signs', state([2, 1], [1, 2]), members([1, 2], 1), {}, planned(2, [2, 1], [restart, alone])],
    ['ends with members', state([2], [1, 2]), members([1, 2], 2), {}, planned(2, [2], ['trust other CAs'])],
    ['needs a key', state([1], [1]), members([1], 1), {}, refused('certificateAuthorityGeneration = 2 first')],
    ['is done', state([2], [1, 2]), members([2], 2), {}, refused('certificateAuthorityGeneration = 3 first')],
    ['has no CA yet', state([], [1, 2]), members([], 0), {}, refused('no certificate authority yet')],
    ['rolls back', state([2, 1], [1, 2]), members([1, 2], 2), back, planned(1, [2, 1], [restart, signs1, alone1])],
    ['rolls back early', state([1, 2], [1, 2]), members([1], 1), back, planned(1, [1, 2], [restart, alone1])],
    [
      'cannot roll back',
      state([2], [1, 2]),
      members([1, 2], 2),
      back,
      refusedWithWay('certificateAuthorityGeneration = 3'),
    ],
    ['has rolled back', state([1], [1, 2]), members([1], 1), back, refused('nothing to roll back')],
    [
      'cannot roll back generation 1',
      state([1], [1]),
      members([1], 1),
      back,
      refusedWithWay('a rollback to generation 0'),
    ],
  ])('%s', (_what, stands, seen, input, expected) => {
    expect(plan(stands, seen, input)).toMatchObject(expected);
  });

  test('that stopped before it released the lock can continue', () => {
    for (const [stands, seen, input] of [
      [state([2], [1, 2]), members([2], 2), {}],
      [state([1], [1, 2]), members([1], 1), back],
    ] as const)
      expect(planAuthorityRotation(stands, seen, request(input), 'etcd', true)).toMatchObject({ verdict: 'planned' });
  });

  test('is not done while a member does not respond', () => {
    const [first, second] = members([2], 2) as [MemberSurvey, MemberSurvey];
    const silent = { ...second, survey: null };
    expect(plan(state([2], [1, 2]), [first, silent])).toMatchObject({ verdict: 'planned' });
  });

  test('lists where it would wait for clients, unless the request excludes that', () => {
    const stopsAt = (input: object) => {
      const result = plan(state([1], [1, 2], 2, 3), members([1], 1), input);
      if (result.verdict === 'refused') throw new Error(formatFinding(result.why));
      expect(result.plan.clients).toMatchObject({
        withoutNewAuthority: { count: 2 },
        withOldCertificate: { count: 3 },
      });
      return result.plan.steps.filter((step) => step.startsWith('Stop here'));
    };
    expect(stopsAt({})).toEqual([
      expect.stringContaining('2 client certificates were issued without the CA certificate of generation 2'),
      expect.stringContaining('3 client certificates were signed by generation 1'),
    ]);
    expect(stopsAt({ sign: 'now' })).toHaveLength(1);
    expect(stopsAt({ sign: 'now', drop: 'now' })).toEqual([]);
  });

  test('can be abandoned without members', () => {
    expect(planAbandonedAuthority(state([2, 1], [1, 2], 5, 5), 'etcd')).toMatchObject({
      wanted: 2,
      trusted: [2, 1],
      members: [],
      clients: { withoutNewAuthority: { count: 0 }, withOldCertificate: { count: 0 } },
    });
  });
});

describe('the preflight', () => {
  test('accepts a healthy cluster with TLS', () => {
    expect(authorityProblems(factsOf(members([1], 1)))).toEqual({ lasting: [], passing: [] });
  });

  test('requires that every member serves only TLS', () => {
    const [first] = members([1], 1) as [MemberSurvey];
    const { lasting } = authorityProblems(
      factsOf([first, survey('i-2', { transport: 'both' }), survey('i-3', { transport: 'plain' })]),
    );
    const ways = [{ machine: 'MigrateToTls', input: { to: 'tls' } }];
    expect(lasting).toMatchObject([
      { text: 'i-2 serves plain HTTP in addition to TLS', ways },
      { text: 'i-3 serves plain HTTP', ways },
    ]);
  });

  test('does not report the transport of a member that does not respond', () => {
    const { lasting, passing } = authorityProblems(factsOf([silentSurvey('i-1'), ...members([1], 1).slice(1)]));
    expect(lasting).toEqual([]);
    expect(passing.map(formatFinding)).toContainEqual(expect.stringContaining('the agent of i-1 does not answer'));
  });

  test('also reports all other problems', () => {
    const { lasting, passing } = authorityProblems({ ...factsOf(members([1], 1).slice(1)), bootstrap: null });
    expect(lasting).toMatchObject([
      {
        text: expect.stringContaining('is not marked as created'),
        ways: [{ machine: 'ClusterBootstrap', input: { cluster: 'etcd' } }],
      },
    ]);
    expect(passing.length).toBeGreaterThan(0);
  });
});

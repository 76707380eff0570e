/** Which certificate authority signs, and how a new one replaces it. */

import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  type AuthorityKey,
  type AuthorityMove,
  chooseIssuing,
  decideAuthorityMove,
  type IssuedClient,
  type KnownAuthority,
  keptGenerations,
} from '../../../../tasks/certificates/decide/authority.ts';
import type { AuthorityStep } from '../../../../tasks/certificates/tasks.ts';
import {
  deploymentRefusal,
  keysFrom,
  unusedKeys,
  usedKeys,
} from '../../../../tasks/deploy/decide/authorityDeployment.ts';
import { forAll } from '../../../forAll.ts';

const day = 86_400_000;
const now = Date.parse('2026-11-25T12:00:00Z');
const key = (generation: number): AuthorityKey => ({ generation, arn: `key-${generation}` });
const keys = [key(1), key(2)];

function known(generation: number, daysLeft = 3_000, name = ''): KnownAuthority {
  return {
    certificate: `pem ${generation}${name}`,
    keyArn: key(generation).arn,
    generation,
    madeAt: '2026-01-01T00:00:00.000Z',
    fingerprint: `print ${generation}${name}`,
    endsAtMs: now + daysLeft * day,
  };
}

const client = (name: string, signedBy: number, ...trusts: readonly number[]): IssuedClient => ({
  name,
  serial: `${name}-${signedBy}`,
  signedBy: key(signedBy).arn,
  trusts: trusts.map((generation) => key(generation).arn),
  notAfter: '2026-12-24T00:00:00.000Z',
});

describe('the certificate authority that signs', () => {
  test.each<[string, readonly KnownAuthority[], readonly AuthorityKey[], object]>([
    ['is created with the newest key if there is none', [], keys, { make: key(2) }],
    ['is the first trusted one, regardless of newer keys', [known(1)], keys, { use: known(1) }],
    ['is the first one of two', [known(1), known(2)], keys, { use: known(1) }],
    ['is the first one of two in reverse order', [known(2), known(1)], keys, { use: known(2) }],
    ['is created again with the same key if its certificate expires soon', [known(1, 36)], keys, { make: key(1) }],
    [
      'is the one of the same key that expires later',
      [known(1, 36, 'a'), known(1, 40, 'b')],
      keys,
      { use: known(1, 40, 'b') },
    ],
    ['is not replaced by the next one if it expires soon', [known(1, 36), known(2)], keys, { make: key(1) }],
    ['is created again with the key of the expired one', [known(1, -1)], keys, { make: key(1) }],
  ])('%s', (_what, certificates, deployed, expected) => {
    expect(chooseIssuing(certificates, deployed, now, 7)).toEqual(expected);
  });

  test('is an error if the deployment lacks that key', () => {
    expect(() => chooseIssuing([known(1, 9)], [key(2)], now, 7)).toThrow('the deployment does not have the key key-1');
  });
});

const move = (step: AuthorityStep, generation = 2, waits = true): AuthorityMove => ({ step, generation, waits });
const refused = (why: string) => ({ verdict: 'refused', why: expect.stringContaining(why) });
const write = (...certificates: readonly KnownAuthority[]) => ({ verdict: 'write', certificates });
const [old, next] = [known(1), known(2)];

describe('a step from one certificate authority to another', () => {
  test.each<[string, readonly KnownAuthority[], AuthorityMove, object]>([
    ['trusts the next one too', [old], move('trust'), { verdict: 'make', key: key(2) }],
    ['trusts it once', [old, next], move('trust'), { verdict: 'done' }],
    ['trusts it once, even after a later step', [next], move('trust'), { verdict: 'done' }],
    ['is refused before a CA exists', [], move('trust'), refused('none are trusted')],
    ['does not sign with an untrusted one', [old], move('sign'), refused('is not trusted yet')],
    ['signs with the next one', [old, next], move('sign'), write(next, old)],
    ['signs with it once', [next, old], move('sign'), { verdict: 'done' }],
    ['signs with it once, even after a later step', [next], move('sign'), { verdict: 'done' }],
    ['keeps the one that signs', [old, next], move('trustOnly'), refused('does not sign yet')],
    ['keeps the only one', [old], move('trustOnly'), refused('is not trusted yet')],
    ['drops the other', [next, old], move('trustOnly'), write(next)],
    ['drops it once', [next], move('trustOnly'), { verdict: 'done' }],
    [
      'moves all certificates of one key together',
      [known(1, 9, 'a'), old, next],
      move('sign'),
      write(next, known(1, 9, 'a'), old),
    ],
    ['drops all certificates of one key together', [next, old, known(1, 9, 'a')], move('trustOnly'), write(next)],
    ['can return to the old one while both are trusted', [next, old], move('sign', 1), write(old, next)],
    ['drops the next one after a return', [old, next], move('trustOnly', 1), write(old)],
    ['is refused without the key', [old], move('trust', 3), refused('does not have the key of generation 3')],
  ])('%s', (_what, certificates, asked, expected) => {
    expect(decideAuthorityMove(certificates, keys, asked, [])).toEqual(expected);
  });

  test('is refused for a third one', () => {
    const three = [key(1), key(2), key(3)];
    expect(decideAuthorityMove([old, next], three, move('trust', 3), [])).toEqual(
      refused('generation 1, 2 are trusted'),
    );
  });

  test('waits, before it signs, for clients without the new CA certificate', () => {
    const clients = [client('a', 1, 1), client('b', 1, 1, 2), client('c', 1, 1), client('c', 1, 1, 2)];
    const named = (waited: object) => ({ verdict: 'waiting', clients: waited });
    const { notAfter } = client('a', 1);
    expect(decideAuthorityMove([old, next], keys, move('sign'), clients)).toEqual(
      named([
        { name: 'a', serial: 'a-1', notAfter, renewed: false },
        { name: 'c', serial: 'c-1', notAfter, renewed: true },
      ]),
    );
    expect(decideAuthorityMove([old, next], keys, move('sign', 2, false), clients)).toEqual(write(next, old));
    // On the way back, all clients have it.
    expect(decideAuthorityMove([next, old], keys, move('sign', 1), clients)).toEqual(write(old, next));
  });

  test('waits, before it drops the old one, for clients with its certificates', () => {
    const clients = [client('a', 1, 1, 2), client('b', 2, 1, 2), client('b', 1, 1)];
    const { notAfter } = client('a', 1);
    expect(decideAuthorityMove([next, old], keys, move('trustOnly'), clients)).toEqual({
      verdict: 'waiting',
      clients: [
        { name: 'a', serial: 'a-1', notAfter, renewed: false },
        { name: 'b', serial: 'b-1', notAfter, renewed: true },
      ],
    });
    expect(decideAuthorityMove([next, old], keys, move('trustOnly', 2, false), clients)).toEqual(write(next));
    expect(decideAuthorityMove([old, next], keys, move('trustOnly', 1), clients)).toMatchObject({
      verdict: 'waiting',
      clients: [{ name: 'b', serial: 'b-2' }],
    });
  });

  test('never leaves members with certificates that others do not trust, in any order', () => {
    const anyMove = fc.record({
      step: fc.constantFrom<AuthorityStep>('trust', 'sign', 'trustOnly'),
      generation: fc.constantFrom(1, 2),
      waits: fc.boolean(),
    });
    forAll(fc.array(anyMove, { maxLength: 12 }), (moves) => {
      let trusted: readonly KnownAuthority[] = [old];
      for (const asked of moves) {
        const before = trusted;
        const result = decideAuthorityMove(trusted, keys, asked, []);
        if (result.verdict === 'make') trusted = [...trusted, known(result.key.generation)];
        if (result.verdict === 'write') trusted = result.certificates;
        const generations = (list: readonly KnownAuthority[]) => [...new Set(list.map((one) => one.generation))];
        expect(trusted.length).toBeGreaterThan(0);
        // The CA that signs after a step was trusted before it, and the CA that signed before is still trusted or had
        // stopped signing.
        expect(generations(before)).toContain(trusted[0]?.generation);
        expect(generations(trusted)).toContain(before[0]?.generation);
        // The same step again changes nothing.
        const again = decideAuthorityMove(trusted, keys, asked, []);
        if (result.verdict !== 'refused') expect(again).toEqual({ verdict: 'done' });
      }
    });
  });
});

describe('a deployment', () => {
  const ofGeneration = (generation: number) => {
    const kept = keptGenerations(generation).map((one) => key(one).arn);
    return keysFrom(kept.join(), String(generation));
  };

  test('has the keys of its generation and of the previous one', () => {
    expect(ofGeneration(1)).toEqual([key(1)]);
    expect(ofGeneration(2)).toEqual([key(1), key(2)]);
    expect(ofGeneration(7)).toEqual([key(6), key(7)]);
  });

  test.each<[readonly number[], number, string | null]>([
    [[], 1, null],
    [[], 9, null],
    [[1], 1, null],
    [[1], 2, null],
    [[1], 3, '1. The cluster’s members trust that CA. Allowed now: 1 or 2'],
    [[1, 2], 2, null],
    [[2, 1], 1, '2. The cluster’s members trust that CA. Allowed now: 2'],
    [[2, 1], 3, '1. The cluster’s members trust that CA. Allowed now: 2'],
    [[2], 1, '2. The cluster’s members trust that CA. Allowed now: 2 or 3'],
    [[2], 2, null],
    [[2], 3, null],
    [[2], 4, '2. The cluster’s members trust that CA. Allowed now: 2 or 3'],
  ])('with %j trusted, generation %i is rejected: %s', (trusted, generation, why) => {
    const refusal = deploymentRefusal(
      trusted.map((one) => known(one)),
      ofGeneration(generation),
    );
    if (why === null) expect(refusal).toBeNull();
    else {
      expect(refusal).toContain(`etcd-appliance.certificateAuthorityGeneration is ${generation}, which would remove`);
      expect(refusal).toContain(`the key of generation ${why.replace('’', "'")}`);
    }
  });

  test('of a cluster that returns uses the former keys, and deletes the new ones with its stack', () => {
    const authorities = [{ generation: 2, keyArn: 'key-2-before' }];
    const keys = usedKeys(ofGeneration(2), authorities);
    expect(keys).toEqual([key(1), { generation: 2, arn: 'key-2-before' }]);
    expect(deploymentRefusal(authorities, keys)).toBeNull();
    expect(unusedKeys([key(1).arn, 'key-2-before', key(2).arn], authorities)).toEqual([key(1).arn, key(2).arn]);
  });
});

/** Refusals for which the preflight has to read more than the two templates. */
import { expect, test } from '@jest/globals';
import { refusalsOfUpdate } from '../../../tasks/deploy/updateRefusals.ts';
import { answer, eventOf, home, recordWith, useScriptedAws } from '../scriptedAws.ts';

useScriptedAws();

type Properties = Readonly<Record<string, string>>;

async function readRefusals(old: Properties, wanted: Properties): Promise<string> {
  const refusals = await refusalsOfUpdate(home, eventOf('Update', wanted, { OldResourceProperties: old }));
  return refusals.filter((refusal) => refusal !== null).join('; ');
}

test.each([
  ['before the first phase', {}],
  ['after the last old member', { adoption: { phase: 'adopted' } }],
  ['after a rollback', { adoption: { phase: 'rolledBack' } }],
])('%s, adopt can be corrected under the lock of AdoptCluster, but not removed', async (_when, items) => {
  const adopt = (group: string) => ({ Adoption: JSON.stringify({ adopt: { group } }) });
  answer(recordWith({ ...items, lock: { holder: 'execution', purpose: 'AdoptCluster' } }));
  expect(await readRefusals(adopt('old'), {})).toContain('removes adopt');
  expect(await readRefusals(adopt('old'), adopt('other'))).toBe('');

  answer(recordWith({ ...items, lock: { holder: 'execution', purpose: 'RollingUpgrade' } }));
  expect(await readRefusals(adopt('old'), {})).toBe('');
});

test.each([
  ['3.5.31', true, /revoked.*3\.5\.32/],
  ['3.5.31', false, /^$/],
  ['3.5.36', true, /^$/],
])(
  'separateHttpPort is not added to etcd %s if it would ignore a revocation (%s)',
  async (etcdVersion, isRevoked, refusal) => {
    answer(recordWith({ backup: { last: { etcdVersion } }, ...(isRevoked && { 'revoked#00000001': { number: 1 } }) }));
    expect(await readRefusals({}, { SeparateHttpPort: 'true' })).toMatch(refusal);
  },
);

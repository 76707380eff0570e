/** The upgrade path: one minor at a time, with the requirements of each hop. */

import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { formatFinding, toFinding } from '#model/reports/findings.ts';
import { getHopFacts, nextMinor, whyKnownBad } from '#model/versions/hops.ts';
import { latestPatch, needsV2Flag, servesV2Api } from '#model/versions/minors.ts';
import { compareVersions, type Minor, minors, parseMinor } from '#model/versions/versions.ts';
import type { LadderFacts } from '../../../../tasks/upgrade/decide/hop.ts';
import { planLadder } from '../../../../tasks/upgrade/decide/ladder.ts';
import type { Hop } from '../../../../tasks/upgrade/tasks.ts';
import { forMany } from '../../../forAll.ts';

const fixedPatches: Partial<Record<Minor, string>> = { '3.5': '3.5.36', '3.6': '3.6.17', '3.7': '3.7.4' };
const newest = (minor: Minor) => fixedPatches[minor] ?? latestPatch(minor);
const facts = (versions: readonly string[], changes: Partial<LadderFacts> = {}): LadderFacts => ({
  versions,
  bornAt: versions[0] ?? null,
  snapshotsCover: false,
  authEnabled: false,
  v2Keys: null,
  v2Api: false,
  deletesV2Keys: false,
  dataBytes: 1_000_000,
  releaseOf: newest,
  ...changes,
});
const three = (version: string) => [version, version, version];

function hops(from: readonly string[], to: string, changes: Partial<LadderFacts> = {}) {
  const ladder = planLadder(facts(from, changes), to);
  if (ladder.verdict === 'refused') throw new Error(ladder.reasons.map(formatFinding).join('; '));
  return ladder.hops;
}
const path = (...args: Parameters<typeof hops>) => hops(...args).map(({ kind, to }) => `${kind} ${to}`);
function refusal(from: readonly string[], to: string, changes: Partial<LadderFacts> = {}): string {
  const ladder = planLadder(facts(from, changes), to);
  return ladder.verdict === 'refused' ? ladder.reasons.map(formatFinding).join('; ') : 'planned';
}

/**
 * @param at release before the hop
 * @param from releases of the members at the start
 */
function expectSupported(hop: Hop, at: string, from: readonly string[]): void {
  expect([at, [...from].sort(compareVersions).at(-1)]).toContain(hop.from);
  const [here, there] = [parseMinor(at) as Minor, parseMinor(hop.to) as Minor];
  if (hop.kind === 'minor') {
    expect(nextMinor(here)).toBe(there);
    const { leastPatch } = getHopFacts(there);
    const begun = from.some((one) => parseMinor(one) === there);
    if (leastPatch !== undefined && !begun) expect(compareVersions(at, leastPatch.value)).toBeGreaterThanOrEqual(0);
  } else if (hop.kind === 'downgrade') expect([parseMinor(hop.from), there >= '3.5']).toEqual([nextMinor(there), true]);
  else expect(there).toBe(here);
  if (!from.includes(hop.to)) expect(whyKnownBad(hop.to)).toBeNull();
}

describe('the upgrade path', () => {
  test('goes from 2.1 to 3.7 through every minor', () => {
    expect(path(three('2.1.3'), '3.7.4')).toEqual([
      'minor 2.2.5',
      'minor 2.3.8',
      'minor 3.0.17',
      'minor 3.1.20',
      'minor 3.2.32',
      'minor 3.3.27',
      'minor 3.4.45',
      'minor 3.5.36',
      'minor 3.6.17',
      'minor 3.7.4',
    ]);
  });

  test('patches 2.0.0 before it leaves 2.0', () => {
    expect(path(three('2.0.0'), '2.1.3')).toEqual(['patch 2.0.13', 'minor 2.1.3']);
  });

  test('patches 3.5 before 3.6, and 3.6 before 3.7', () => {
    expect(path(three('3.5.31'), '3.6.17')).toEqual(['patch 3.5.36', 'minor 3.6.17']);
    expect(path(three('3.6.0'), '3.7.4')).toEqual(['patch 3.6.17', 'minor 3.7.4']);
    expect(path(['3.5.36', '3.5.31', '3.5.36'], '3.6.17')).toEqual(['patch 3.5.36', 'minor 3.6.17']);
    expect(path(three('3.5.33'), '3.6.17')).toEqual(['minor 3.6.17']);
  });

  test('patches 3.2 before 3.3 only while auth is on', () => {
    expect(path(three('3.2.26'), '3.3.27')).toEqual(['minor 3.3.27']);
    expect(path(three('3.2.26'), '3.3.27', { authEnabled: true })).toEqual(['patch 3.2.32', 'minor 3.3.27']);
  });

  test('advises a patch before auth is disabled only if the members would then end watches', () => {
    const advise = (...versions: string[]) => refusal(versions, '3.5.36', { authEnabled: true });
    const patch = latestPatch('3.4');
    for (const version of ['3.3.27', '3.4.27']) expect(advise(...three(version))).toContain(patch);
    expect(advise(...three('3.4.28'))).not.toContain(patch);
    expect(advise('3.4.27', '3.4.27', '3.5.36')).not.toContain(patch);
    expect(path(three('3.4.27'), patch, { authEnabled: true })).toEqual([`patch ${patch}`]);
  });

  test('is refused into 3.5 while auth is on', () => {
    expect(refusal(three('3.4.45'), '3.5.36', { authEnabled: true })).toMatch(
      /etcd authentication is enabled.*11943.*etcdctl auth disable/,
    );
    expect(refusal(three('3.3.27'), '3.6.17', { authEnabled: true })).toContain('etcd authentication is enabled');
  });

  test('has no downgrade below 3.5, and the refusal names the alternatives', () => {
    expect(refusal(three('3.5.36'), '3.4.45')).toMatch(/does not support a downgrade from 3.5 to 3.4.*RecoverCluster/);
    expect(refusal(['3.5.36', '3.4.45', '3.4.45'], '3.4.45')).toMatch(
      /an upgrade to 3.5 is unfinished.*a target of 3.5 or later.*RotateInstances/,
    );
  });

  test('goes in both directions within a minor, but never to a known bad release', () => {
    expect(path(three('3.5.36'), '3.5.31')).toEqual(['patch 3.5.31']);
    expect(path(three('3.5.31'), '3.5.36')).toEqual(['patch 3.5.36']);
    expect(refusal(three('3.5.36'), '3.5.1')).toMatch(/3.5.1 must not be used: .*corrupt/);
    expect(refusal(three('3.4.45'), '3.5.2')).toContain('choose a later patch');
  });

  test('has no hop if every member runs the target', () => {
    expect(path(three('3.6.17'), '3.6.17')).toEqual([]);
    expect(path(['3.6.17', '3.6.14', '3.6.17'], '3.6.17')).toEqual(['patch 3.6.17']);
    expect(hops(['3.6.17', '3.6.14', '3.6.17'], '3.6.14')).toMatchObject([
      { kind: 'patch', from: '3.6.17', to: '3.6.14' },
    ]);
  });

  test('continues a halted hop with its original release', () => {
    expect(path(['3.5.33', '3.4.45', '3.4.45'], '3.6.17')).toEqual(['minor 3.5.33', 'minor 3.6.17']);
    expect(refusal(['3.6.17', '3.4.45', '3.4.45'], '3.6.17')).toContain('more than one minor release apart');
  });

  test.each(['3.1', '3.5', '3.6', '3.7'] as const)('takes a raft snapshot before %s', (into) => {
    const before = minors[minors.indexOf(into) - 1] as Minor;
    const earlier = minors[minors.indexOf(before) - 1] as Minor;
    const [first, second] = hops(three(newest(earlier) ?? ''), newest(into) ?? '').slice(-2);
    expect(first).toMatchObject({ raftSnapshot: true, snapshotCount: 100 });
    expect(second).toMatchObject({ raftSnapshot: false, snapshotCount: 0 });
  });

  test('restarts members first if their logs may have entries of an older minor', () => {
    const older = { bornAt: '3.3.27' };
    expect(path(three('3.4.45'), '3.5.36', older)).toEqual(['restart 3.4.45', 'minor 3.5.36']);
    expect(hops(three('3.4.45'), '3.5.36', older)[0]).toMatchObject({ raftSnapshot: true, snapshotCount: 100 });
    expect(path(three('3.4.45'), '3.5.36', { ...older, snapshotsCover: true })).toEqual(['minor 3.5.36']);
    expect(path(three('3.4.45'), '3.5.36')).toEqual(['minor 3.5.36']);
    // A patch hop also takes the snapshot.
    expect(path(three('3.5.31'), '3.6.17', older)).toEqual(['patch 3.5.36', 'minor 3.6.17']);
    expect(hops(three('3.5.31'), '3.6.17', older)[0]).toMatchObject({ raftSnapshot: true });
  });

  test('keeps the v2 API in 3.4 and 3.5 while clients have v2 keys, and refuses 3.6 with them', () => {
    const keys = { v2Keys: ['/color'] };
    expect(hops(three('3.3.27'), '3.5.36', keys).map(({ to, v2Api }) => [to, v2Api])).toEqual([
      ['3.4.45', true],
      ['3.5.36', true],
    ]);
    expect(hops(three('2.3.8'), '3.4.45', keys).map(({ v2Api }) => v2Api)).toEqual([false, false, false, false, true]);
    expect(refusal(three('3.3.27'), '3.6.17', keys)).toMatch(
      /the v2 store contains \/color.*20870.*"v2Keys": "delete"/,
    );
    expect(refusal(three('3.5.36'), '3.6.17', { ...keys, v2Api: true })).toContain('/color');
  });

  test('deletes the v2 keys once before 3.6, if requested', () => {
    const asked = { v2Keys: ['/color'], deletesV2Keys: true };
    const flags = (...args: Parameters<typeof hops>) =>
      hops(...args).map(({ kind, to, v2Api, deletesV2Keys, checksV2Store, raftSnapshot }) =>
        [kind, to, v2Api && 'open', deletesV2Keys && 'delete', checksV2Store && 'check', raftSnapshot && 'snapshot']
          .filter(Boolean)
          .join(' '),
      );
    expect(flags(three('3.4.45'), '3.6.17', { ...asked, v2Api: true })).toEqual([
      'minor 3.5.36 open',
      'restart 3.5.36 delete snapshot',
      'minor 3.6.17 check',
    ]);
    expect(flags(three('3.5.36'), '3.6.17', { v2Keys: null, deletesV2Keys: true })).toEqual([
      'restart 3.5.36 open',
      'restart 3.5.36 delete snapshot',
      'minor 3.6.17 check',
    ]);
    expect(flags(three('3.5.36'), '3.6.17', { v2Keys: null, deletesV2Keys: false })).toEqual(['minor 3.6.17 check']);
    expect(flags(three('3.5.36'), '3.6.17', { v2Keys: [], deletesV2Keys: true })).toEqual(['minor 3.6.17 check']);
  });

  test('uses larger intervals between snapshots if the data is larger', () => {
    const counts = [1, 50, 500].map((mib) => hops(three('3.3.27'), '3.5.36', { dataBytes: mib * 1024 ** 2 })[0]);
    expect(counts.map((hop) => hop?.snapshotCount)).toEqual([100, 1_000, 5_000]);
  });

  test('has the state and the source of each gate', () => {
    const [hop] = hops(three('3.5.36'), '3.6.17');
    expect(hop?.gates.map(({ gate, state }) => [gate, state])).toEqual([
      ['leastPatch', 'met'],
      ['raftSnapshot', 'planned'],
      ['emptyV2Store', 'planned'],
      ['v2ApiOff', 'met'],
    ]);
    for (const { reason, source } of hop?.gates ?? [])
      expect([reason, source].map(({ length }) => length > 9)).toEqual([true, true]);
  });

  test('takes one minor at a time, meets least patches and avoids bad releases, for any start and target', () => {
    const version = fc
      .record({ minor: fc.constantFrom(...minors), patch: fc.nat(40) })
      .map(({ minor, patch }) => `${minor}.${patch}`);
    forMany(
      2_000,
      fc.array(version, { minLength: 1, maxLength: 5 }),
      version,
      fc.boolean(),
      fc.boolean(),
      (from, to, auth, covered) => {
        const ladder = planLadder(facts(from, { authEnabled: auth, snapshotsCover: covered, bornAt: '2.0.5' }), to);
        if (ladder.verdict === 'refused') {
          expect(ladder.reasons.every((reason) => toFinding(reason).text.length > 20)).toBe(true);
          return;
        }
        const lowest = [...from].sort(compareVersions)[0] ?? '';
        let at = lowest;
        for (const hop of ladder.hops) {
          expectSupported(hop, at, from);
          at = hop.to;
        }
        if (ladder.hops.length > 0) expect(at).toBe(to);
        else expect(from.every((one) => one === to)).toBe(true);
      },
    );
  });
});

test('the least patch itself needs no patch before it, and its gate is met', () => {
  const gates = (version: string) => hops(three(version), '3.6.17').map(({ gates }) => gates[0]?.state);
  expect([gates('3.5.32'), gates('3.5.31')]).toEqual([['met'], [undefined, 'planned']]);
});

test('an empty v2 store does not prevent 3.6, and needs no v2 API', () => {
  const planned = hops(three('3.3.27'), '3.6.17', { v2Keys: [], deletesV2Keys: true });
  expect(planned.filter(({ v2Api, deletesV2Keys }) => v2Api || deletesV2Keys)).toEqual([]);
  expect(refusal(three('3.5.36'), '3.6.17', { v2Keys: [] })).toBe('planned');
});

test('the v2 keys of 3.3 stay served until they are deleted before 3.6', () => {
  const planned = hops(three('3.3.27'), '3.6.17', { v2Keys: ['/a'], deletesV2Keys: true });
  expect(planned.map(({ v2Api }) => v2Api)).toEqual([true, true, false, false]);
  expect(planned.map(({ deletesV2Keys }) => deletesV2Keys)).toEqual([false, false, true, false]);
});

test.each([
  [['1.9.0', '2.0.13'], '2.1.3'],
  [['3.7.4', '9.0.0'], '3.7.4'],
  [['3.7.4'], '9.0.0'],
])('members with %j and the target %s are refused, because a release is not supported', (from, to) =>
  expect(refusal(from, to)).toContain(`members run ${from.join(', ')}; supported releases are`),
);

test('a release in between is one that needs no patch after it', () => {
  const releaseOf = (_: Minor, least: string | null) => (least === '3.5.32' ? '3.5.33' : '3.5.10');
  expect(path(three('3.4.45'), '3.6.17', { releaseOf })).toEqual(['minor 3.5.33', 'minor 3.6.17']);
});

test('a halted hop is finished without a patch or a restart before it', () => {
  const more = { deletesV2Keys: true, bornAt: '3.4.45' };
  expect(hops(['3.5.31', '3.6.17'], '3.6.17', more)).toMatchObject([
    { kind: 'minor', gates: [{ gate: 'leastPatch', state: 'planned' }, {}, {}, {}] },
  ]);
});

test('no raft snapshot is taken before a hop that needs none', () =>
  expect(hops(three('3.2.32'), '3.4.45', { bornAt: '2.3.8' })).toMatchObject([
    { kind: 'minor', raftSnapshot: false, snapshotCount: 0, checksV2Store: false, gates: [] },
    { kind: 'minor' },
  ]));

test('members keep the v2 API if they have it on', () => {
  expect(hops(three('3.5.31'), '3.5.36', { v2Api: true, v2Keys: [] })).toMatchObject([{ v2Api: true, gates: [] }]);
});

test.each([
  ['2.3.7', '3.0.17', ['swapOnly planned']],
  ['3.0.17', '3.1.20', ['raftSnapshot planned', 'v3Key planned']],
  ['3.4.45', '3.5.36', ['authOff met', 'raftSnapshot planned', 'v3Key planned']],
])('the hop from %s to %s has the gates %j', (from, to, gates) =>
  expect(hops(three(from), to)[0]?.gates.map(({ gate, state }) => `${gate} ${state}`)).toEqual(gates),
);

test('2.3.7 goes to 3.0 in one hop, without the newest patch release of 2.3', () => {
  expect(hops(three('2.3.7'), '3.0.17')).toMatchObject([{ kind: 'minor', from: '2.3.7', to: '3.0.17' }]);
});

test('no plan lets a member serve the v2 API in the hop to 3.6, and each step that turns it off is marked', () => {
  const v2Keys = fc.constantFrom(null, [], ['/a']);
  const from = fc.constantFrom('2.3.8', '3.3.27', '3.4.45', '3.5.31', '3.5.36');
  forMany(300, from, v2Keys, fc.boolean(), fc.boolean(), (version, keys, hasFlag, deletesV2Keys) => {
    const v2Api = hasFlag && needsV2Flag(version);
    let serves = servesV2Api(version, v2Api);
    const ladder = planLadder(
      facts(three(version), { v2Keys: serves ? (keys ?? []) : null, v2Api, deletesV2Keys }),
      '3.7.4',
    );
    for (const hop of ladder.verdict === 'planned' ? ladder.hops : []) {
      if (hop.to.startsWith('3.6.')) expect(serves).toBe(false);
      expect(hop.turnsV2Api === 'off').toBe(serves && !servesV2Api(hop.to, hop.v2Api));
      serves = servesV2Api(hop.to, hop.v2Api);
    }
  });
});

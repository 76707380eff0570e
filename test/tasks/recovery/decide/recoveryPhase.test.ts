import { expect, test } from '@jest/globals';
import {
  findRecoveryPhase,
  listRelativeTimeRefusals,
  type PhaseFacts,
  resolveRequest,
} from '../../../../tasks/recovery/decide/recoveryPhase.ts';
import { recoveryInput } from '../../../../tasks/recovery/decide/recoveryRequest.ts';
import { type Partly, partly } from '../../../partly.ts';

const to = '2026-12-17T10:00:00.000Z';
const halted = { token: 5, to, from: null, folder: 'recovered-5/', differing: [], dormantToken: 0 };
const lock = { token: 5, holder: 'first', takenAt: '2026-12-17T11:00:00Z' };
const member = (pid: number | null) => [{ instanceId: 'i-1', description: { etcd: { pid } } }];
const facts = (more: Partly<PhaseFacts>) =>
  partly<PhaseFacts>({
    cluster: 'etcd',
    reports: member(null),
    serving: { verdict: 'no' },
    recovering: halted,
    copies: [],
    dormant: null,
    lock,
    archive: null,
    ...more,
  });
const chosen = { ...halted, chosenAt: to };
const ended = { ...chosen, endedAt: to };

test.each<[string, Partly<PhaseFacts>, string, string]>([
  ['there was none', { recovering: null }, 'none', 'begins'],
  ['its lock was freed', { lock: { token: 5 } }, 'none', 'begins'],
  ['its cluster was lost again', { recovering: ended }, 'none', 'begins'],
  ['its members are stopped', {}, 'stopped', 'continues'],
  ['an old member runs', { reports: member(7) }, 'ranAgain', 'needs confirm'],
  ['the archive has later writes', { archive: { at: '2026-12-17T11:05:01Z' } }, 'ranAgain', 'needs confirm'],
  ['it has chosen its data', { recovering: chosen }, 'chosen', 'waits'],
  ['its cluster serves', { recovering: ended, serving: { verdict: 'yes' } }, 'chosen', 'waits'],
  ['its cluster may serve', { recovering: ended, serving: { verdict: 'unknown' } }, 'chosen', 'waits'],
])('the last recovery: %s', (_what, more, phase, outcome) => {
  const outcomeOf = (input: object) => {
    const { continued, isChosen, request } = resolveRequest(recoveryInput.read(input), facts(more));
    if (continued === null) return 'begins';
    if (isChosen) return 'waits';
    return request.confirm === null ? 'needs confirm' : 'continues';
  };
  expect(findRecoveryPhase(facts(more))).toBe(phase);
  expect([{}, { to }].map(outcomeOf)).toEqual([outcome, outcome]);
  expect([{ to: '2026-12-17T09:00:00Z' }, { action: 'undo' }].map(outcomeOf)).toEqual(['begins', 'begins']);
});

test('a halted recovery continues with the same snapshot file, but not with another one at the same URL', () => {
  const snapshot = 's3://files/etcd.db';
  const recovering = { ...halted, to: null, from: [{ member: snapshot, snapshotChecksum: 'first' }] };
  const continued = (checksum: string) =>
    resolveRequest(recoveryInput.read({ snapshot }), facts({ recovering }), checksum).continued;
  expect([continued('first'), continued('second')]).toEqual([recovering, null]);
});

test('a relative time is refused while a recovery is halted, because it would begin another one', () => {
  const read = (input: object) => recoveryInput.read(input, Date.parse(to));
  expect(listRelativeTimeRefusals(read({ to: '10m ago' }), facts({}))).toMatchObject([
    { text: expect.stringContaining(to), ways: [{ omits: ['to'] }, { asks: { to: 'TIME' } }] },
  ]);
  expect(listRelativeTimeRefusals(read({ to: '10m ago' }), facts({ recovering: null }))).toEqual([]);
  expect(listRelativeTimeRefusals(read({ to }), facts({}))).toEqual([]);
});

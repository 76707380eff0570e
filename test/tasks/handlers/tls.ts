/** The tasks of a migration to TLS. */
import { expect, test } from '@jest/globals';
import type { TransportMode } from '#model/record/start.ts';
import { setAgents } from '../../fakes/agents.ts';
import { now } from '../../fakes/time.ts';
import { changes, fails, given, run, runTwice, setGroup, stored } from './runTask.ts';

const record = { token: 3, settled: 'plain', moving: 'tls', beganAt: 'then' };
const input = { request: { action: 'migrate', to: 'tls' }, plan: { from: 'plain', to: 'tls' } };
const serving = (transport: TransportMode) => ({ security: { transport, trusted: [], issuer: '', endsAt: null } });
const recorded = (what: string) => ['write lock', 'write transport', `audit: ${what}`];

export function tlsTests(): void {
  test('the start and the end of a migration are recorded once', async () => {
    await given({ transport: { token: 2, settled: 'plain', beganAt: 'then', endedAt: 'then' } });
    const beganAt = now();
    const started = await runTwice('beginTlsMigration', input);
    expect(started).toEqual({ output: { beganAt }, changes: recorded('migration from plain to tls started') });
    const output = { from: 'plain', to: 'tls', beganAt, endedAt: now(), abandoned: false };
    const finished = await runTwice('finishTlsMigration', input);
    expect(finished).toMatchObject({ output, changes: recorded('migration to tls ended') });
    expect(await stored('transport')).toMatchObject({ settled: 'tls' });
  });

  test('an abandoned migration keeps both transports in the record', async () => {
    await given({ transport: { ...record, token: 2 } });
    const abandon = { request: { action: 'abandon' }, plan: { from: 'plain', to: 'both' } };
    await run('beginTlsMigration', abandon);
    expect(changes).toEqual(recorded('migration to both abandoned'));
    expect(await run('finishTlsMigration', abandon)).toMatchObject({ to: 'tls', abandoned: true });
    expect(changes).toEqual(recorded('migration to tls abandoned'));
    expect(await stored('transport')).toMatchObject({ ...record, endedAt: now() });
  });

  test('a cluster that was created with TLS keeps it if a migration that never began is abandoned', async () => {
    await given({ bootstrap: { members: [{ peerUrl: 'https://127.0.0.1:2380' }] }, lock: null });
    const request = { action: 'abandon' };
    const plan = await run('planTlsMigration', { request });
    await given();
    for (const task of ['beginTlsMigration', 'finishTlsMigration'] as const) await run(task, { request, plan });
    const after = await stored('transport');
    expect([after?.settled, after?.moving]).toEqual(['tls', undefined]);
  });

  test.each([
    ['plain', 'plain', 'reconfigure', 'both', 'plain'],
    ['plain', 'both', 'reconfigure', 'both', 'plain'],
    ['both', 'both', 'reconfigure', 'tls', 'both'],
    ['tls', 'tls', 'done', 'tls', 'tls'],
  ] as const)(
    'members with %s and %s: %s with %s, while clients use %s',
    async (all, one, step, transport, settled) => {
      await given({ transport: record });
      setGroup(['i-1', 'i-2']);
      setAgents(serving(all), { 'i-1': serving(one) });
      expect(await run('chooseTransport', input)).toEqual({ step, wanted: { transport, trusted: [], issuer: '' } });
      expect(await stored('transport')).toMatchObject({ settled });
      expect(changes).toEqual(settled === 'plain' ? ['write lock'] : ['write lock', 'write transport']);
    },
  );

  test('a transport that clients use already is not recorded again', async () => {
    await given({ transport: { ...record, settled: 'both' } });
    setGroup(['i-2']);
    setAgents(serving('both'));
    await run('chooseTransport', input);
    expect(changes).toEqual(['write lock']);
  });

  test('a transport is chosen after a transient problem, but not while a member does not answer', async () => {
    await given({ transport: record });
    setGroup(['i-2']);
    setAgents(serving('both'), { 'i-2': { silent: true, forMs: 30_000 } });
    await fails(run('chooseTransport', input), 'MemberNotHealthy', 'step: i-2 does not report its transport');
    expect(changes).toEqual(['write lock']);
    expect(await run('chooseTransport', input)).toMatchObject({ wanted: { transport: 'tls' } });
  });

  test('the next member to reconfigure is one that has another transport', async () => {
    await given();
    setAgents({}, { 'i-1': serving('both') });
    const next = await run('chooseMemberToReconfigure', { wanted: serving('both').security, previous: 'i-1' });
    expect(next).toMatchObject({ step: 'reconfigure', member: 'i-2', remaining: 2 });
  });
}

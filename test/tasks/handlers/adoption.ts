/** The tasks of an adoption. */
import { expect, test } from 'vitest';
import { commands, setAgents } from './agents.ts';
import { changes, fails, given, groupIn, run, runTwice, setGroup, stored } from './localCluster.ts';

const group = { name: 'etcd-etcd', suspends: ['Launch'] };
const old = { etcdVersion: '3.2.32', transport: 'plain', members: [], group };
const inPhase = (phase: string, token = 3) => given({ adoption: { token, phase, old } });
const entered = (phase: string) => ['write lock', 'write adoption', `audit: adoption entered the phase ${phase}`];
const unchanged = ['write lock', 'write adoption'];

export function adoptionTests(): void {
  test('the start writes the adoption before the bootstrap record, so that no instance joins', async () => {
    await given();
    expect(await run('beginAdoption', { request: { action: 'adopt' }, plan: { old } })).toMatchObject({
      phase: 'preparing',
      etcdVersion: '3.2.32',
    });
    expect(changes).toEqual([...entered('preparing'), 'write transport', 'write bootstrap']);
    expect(await stored('bootstrap')).toMatchObject({ adopted: true, members: [], etcdVersion: '3.2.32' });
    expect(await stored('transport')).toMatchObject({ settled: 'plain' });
  });

  test('a rollback begins once', async () => {
    await inPhase('serving', 2);
    const begun = await runTwice('beginAdoption', { request: { action: 'rollBack' }, plan: { old: null } }, unchanged);
    expect(begun).toMatchObject({ output: { phase: 'leaving' }, changes: entered('leaving') });
  });

  test('a phase does not go back', async () => {
    await inPhase('joining');
    await run('recordAdoptionPhase', { phase: 'serving' });
    expect(await run('recordAdoptionPhase', { phase: 'joining' })).toMatchObject({ phase: 'serving' });
    expect(await stored('adoption')).toMatchObject({ hasSwitched: true });
  });

  test.each([
    [false, 0, [], 'serving'],
    [false, 1, ['clients'], 'serving'],
    [true, 1, ['memory'], 'serving'],
    [true, 1, ['clients'], 'removing'],
    [true, 0, [], 'removing'],
  ])('confirmed: %s, members with clients: %i, ignored: %j: %s', async (isConfirmed, count, ignore, phase) => {
    await inPhase('serving');
    const inUse = Array(count).fill({ member: 'old1' });
    expect(await run('confirmAdoption', { request: { isConfirmed, ignore }, inUse })).toMatchObject({ phase });
    expect(await stored('adoption')).toMatchObject({ phase, inUse });
  });

  test('processes of the old group that were suspended before stay so', async () => {
    await inPhase('preparing');
    setGroup([], { suspended: ['AZRebalance'] });
    await run('changeOldGroup', { change: 'suspend' });
    expect(groupIn().suspended?.sort()).toEqual(['AZRebalance', 'Launch']);
    await run('changeOldGroup', { change: 'resume' });
    expect(groupIn().suspended).toEqual(['AZRebalance']);
  });

  test('only the holder of the lock changes the old group', async () => {
    await given({ adoption: { token: 3, phase: 'adopted', old }, lock: { holder: 'other', token: 4 } });
    await expect(run('changeOldGroup', { change: 'empty' })).rejects.toThrow();
    expect(groupIn().desired).toBe(3);
  });

  test('a step goes to a healthy member, or to any agent unless it needs data', async () => {
    await given();
    const send = (command: string) => run('commandAdoption', { command, round: 1, taskToken: 'token' });
    setAgents({}, { 'i-1': { silent: true }, 'i-2': { unwell: 'no member' } });
    await send('backUp');
    setAgents({ unwell: 'no member' }, { 'i-1': { silent: true } });
    await send('holdOldCluster');
    await fails(send('backUp'), 'InstanceNotReachable', 'no agent can run backUp');
    expect(commands.map(({ command, to }) => `${command} ${to}`)).toEqual(['backUp i-3', 'holdOldCluster i-2']);
  });
}

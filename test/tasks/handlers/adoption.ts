/** The tasks of an adoption. */
import { expect, jest, test } from '@jest/globals';
import { commands, setAgents } from '../../fakes/agents.ts';
import { now } from '../../fakes/time.ts';
import { localAws } from '../localCluster.ts';
import { changes, fails, given, groupIn, held, refuse, run, runTwice, setGroup, stored } from './runTask.ts';

const group = { name: 'etcd-etcd', suspends: ['Launch'] };
const old = { etcdVersion: '3.2.32', transport: 'plain', members: [], group };
const inPhase = (phase: string, token = 3) => given({ adoption: { token, phase, old } });
const entered = (phase: string) => ['write lock', 'write adoption', `audit: adoption entered the phase ${phase}`];
const unchanged = ['write lock', 'write adoption'];

export function adoptionTests(): void {
  test('the start writes the adoption before the bootstrap record, so that no instance joins', async () => {
    await given();
    const begin = () => run('beginAdoption', { request: { action: 'adopt' }, plan: { old } });
    const beganAt = now();
    const refusal = refuse('dynamodb', 'UpdateTable');
    await fails(begin(), 'Refused');
    expect(changes).toEqual([...entered('preparing'), 'write transport', 'write bootstrap']);
    // The next attempt protects the table from deletion.
    refusal.remove();
    expect(await begin()).toEqual({ phase: 'preparing', etcdVersion: '3.2.32', emptiesGroup: false, round: 1 });
    const own = { token: 3, execution: held.execution, beganAt };
    expect(await stored('adoption')).toMatchObject({ ...own, old });
    expect(await stored('transport')).toMatchObject({ ...own, settled: 'plain', endedAt: beganAt });
    expect(await stored('bootstrap')).toMatchObject({
      adopted: true,
      members: [],
      etcdVersion: '3.2.32',
      createdAt: beganAt,
      clusterToken: expect.stringMatching(/^etcd-[0-9a-f]{16}$/),
    });
  });

  test('abandoning records nothing if no adoption has begun', async () => {
    await given();
    const begun = await run('beginAdoption', { request: { action: 'abandon' }, plan: { old: null } });
    expect([begun, changes]).toEqual([
      { phase: 'none', etcdVersion: '', emptiesGroup: false, round: 1 },
      ['write lock'],
    ]);
  });

  test('a repeated start keeps the phase that its own execution has reached', async () => {
    await inPhase('removing');
    const begun = await run('beginAdoption', { request: { action: 'rollBack' }, plan: { old: null } });
    expect([begun.phase, changes]).toEqual(['removing', unchanged]);
  });

  test.each(['beginAdoption', 'recordAdoptionPhase', 'confirmAdoption', 'reportAdoption'] as const)(
    '%s changes nothing with a stale token',
    async (task) => {
      await given({ adoption: { token: 3, phase: 'joining', old }, lock: { holder: 'other', token: 4 } });
      await fails(run(task, { request: { action: 'resume' }, plan: {}, phase: 'serving', inUse: [] }), 'LockHeld');
      expect(changes).toEqual([]);
    },
  );

  test('a rollback begins once', async () => {
    await inPhase('serving', 2);
    const begun = await runTwice('beginAdoption', { request: { action: 'rollBack' }, plan: { old: null } }, unchanged);
    expect(begun).toMatchObject({ output: { phase: 'leaving' }, changes: entered('leaving') });
  });

  test('a phase does not go back', async () => {
    await inPhase('preparing');
    await run('recordAdoptionPhase', { phase: 'joining' });
    expect(changes).toEqual(entered('joining'));
    expect(await stored('adoption')).not.toHaveProperty('hasSwitched');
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

  test.each([
    ['suspend', 'SuspendProcesses', { ScalingProcesses: ['Launch'] }],
    ['resume', 'ResumeProcesses', { ScalingProcesses: ['Launch'] }],
    ['empty', 'UpdateAutoScalingGroup', { MinSize: 0, MaxSize: 0, DesiredCapacity: 0 }],
  ])('the change %s goes to the old group, and fails with its request', async (change, operation, input) => {
    await given({ adoption: { token: 3, old: { ...old, group: { ...group, name: 'old-group' } } } });
    const sent = jest.spyOn(localAws.services.autoscaling.operations, operation).mockReturnValue({});
    expect(await run('changeOldGroup', { change })).toEqual({ group: 'old-group' });
    expect(sent.mock.calls.map(([one]) => one)).toEqual([{ AutoScalingGroupName: 'old-group', ...input }]);
    refuse('autoscaling', operation);
    await fails(run('changeOldGroup', { change }), 'Refused');
  });

  test.each([
    [{ stack: 'old' }, {}, undefined, undefined, true],
    [{ stack: 'old' }, undefined, undefined, undefined, false],
    [{ group: 'old' }, {}, undefined, undefined, false],
    [{ group: 'old' }, undefined, true, false, true],
    [{ group: 'old' }, undefined, undefined, true, true],
    [{ stack: 'old' }, {}, false, true, false],
    [{ stack: 'old' }, {}, undefined, false, false],
  ])(
    'adopt %j, legacyNames %j, emptyGroup %s, earlier %s: the confirmed execution empties the group: %s',
    async (adopt, legacyNames, emptyGroup, earlier, expected) => {
      const adoption = { token: 2, phase: 'removing', old, ...(earlier !== undefined && { emptiesGroup: earlier }) };
      await given({ adoption, settings: { adopt, ...(legacyNames && { legacyNames }) } });
      await run('beginAdoption', { request: { action: 'resume', emptyGroup }, plan: { old: null } });
      expect((await run('recordAdoptionPhase', { phase: 'adopted' })).emptiesGroup).toBe(expected);
    },
  );

  test.each([
    ['an old member is listed', { lists: ['i-1', 'old-1'] }, 'etcdctl member remove OLD-1'],
    ['a member that replaced an old one is listed', { lists: ['i-1', 'i-9'] }, 'the old member i-9'],
    ['no agent answers', { silent: true }, 'the member list is unknown'],
    ['no member has a quorum', { unwell: 'no leader' }, 'the member list is unknown'],
  ])('the old group is not emptied while %s', async (_, agent, text) => {
    await given({ adoption: { token: 3, phase: 'adopted', old: { ...old, members: [{ name: 'old-1' }] } } });
    setAgents(agent);
    await fails(run('changeOldGroup', { change: 'empty' }), 'PreflightFailed', text);
    expect(groupIn().desired).toBe(3);
  });

  test('a lost new member does not keep the old group', async () => {
    await given({ adoption: { token: 3, phase: 'adopted', old }, 'started#i-9': { claim: 'c' } });
    setAgents({ lists: ['i-1', 'i-9'] });
    const sent = jest.spyOn(localAws.services.autoscaling.operations, 'UpdateAutoScalingGroup').mockReturnValue({});
    await run('changeOldGroup', { change: 'empty' });
    expect(sent).toHaveBeenCalledTimes(1);
  });

  test('no group is changed if the old cluster has none', async () => {
    await given({ adoption: { token: 3, old: {} } });
    expect([await run('changeOldGroup', { change: 'empty' }), changes]).toEqual([{ group: null }, ['write lock']]);
  });

  test.each([
    ['a confirmation that removed no member', 'serving', old, { isConfirmed: true }, 'Do not stop the old members'],
    ['a group that keeps its instances', 'finished', old, { isConfirmed: true }, 'does not terminate i-'],
    ['a finish without a group', 'finished', { ...old, group: undefined }, { action: 'finish' }, 'No old instance'],
    ['nothing without a confirmation', 'serving', old, { isConfirmed: false }, undefined],
    ['nothing if the group is gone', 'finished', { ...old, group: { name: 'gone' } }, { action: 'finish' }, undefined],
  ])('the report declines %s', async (_, phase, old, request, text) => {
    await given({ adoption: { phase, old } });
    const { declined } = await run('reportAdoption', { request: { action: 'adopt', ...request } });
    expect(declined).toEqual(text && expect.stringContaining(text));
  });

  test.each([
    ['resume', true, expect.stringContaining('Do not stop the old members')],
    ['resume', false, undefined],
    ['adopt', true, undefined],
  ])(
    '%s after a halt with the confirmation %s removes no member, and reports %s',
    async (action, isConfirmed, text) => {
      await inPhase('serving', 2);
      await run('beginAdoption', { request: { action: 'adopt', isConfirmed }, plan: { old: null } });
      await run('beginAdoption', { request: { action }, plan: { old: null } });
      expect((await run('reportAdoption', { request: { action } })).declined).toEqual(text);
    },
  );

  test.each([
    ['serving', ['a smaller quota']],
    ['adopted', undefined],
  ])('in the phase %s, the report repeats the warnings %j of the plan', async (phase, warnings) => {
    await given({ adoption: { phase, old } });
    const plan = { warnings: ['a smaller quota'] };
    expect((await run('reportAdoption', { request: { action: 'adopt' }, plan })).warnings).toEqual(warnings);
  });

  test('the report has the recorded phase, and the old names of the settings', async () => {
    await given({ adoption: { phase: 'finished', old }, settings: { legacyNames: { domain: 'example.org' } } });
    const { phase, next } = await run('reportAdoption', { request: { action: 'finish' } });
    expect(phase).toBe('finished');
    expect(next).toContain('Keep the setting legacyNames as long as clients use the DNS records below example.org.');
  });

  test.each([
    ['backUp', { operation: 'adoption' }],
    ['observeOldMembers', { seconds: 45 }],
    ['holdOldCluster', { round: 2 }],
  ])('%s is sent with %j, an id for its round, and a timeout that grows with the quota', async (command, own) => {
    await given({ settings: { quotaMiB: 625 } });
    setGroup(['i-2']);
    const id = `own/${command}/i-2/2`;
    expect(await run('commandAdoption', { command, round: 2, seconds: 45, taskToken: 't' })).toEqual({
      commandId: id,
      summary: expect.any(String),
    });
    const input = { ...own, timeoutMs: 1_197_144 };
    expect(commands).toEqual([{ to: 'i-2', command, id, input, taskToken: 't', fencingToken: 3 }]);
  });

  test('only the holder of the lock changes the old group', async () => {
    await given({ adoption: { token: 3, phase: 'adopted', old }, lock: { holder: 'other', token: 4 } });
    await fails(run('changeOldGroup', { change: 'empty' }), 'LockHeld');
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

/**
 * Random steps of an operator and of the agents, with an untrusted client between them and between the agents' calls.
 * Whenever the setting is true, auth is on and the status is clean, the client has no right that it was not given.
 */
import { fail } from 'node:assert';
import type { Difference } from '#model/users/authRecord.ts';
import type { DeclaredUsers } from '#model/users/declaredUsers.ts';
import { listDifferences } from '#model/users/differences.ts';
import type { UserChange } from '#model/users/userChanges.ts';
import { seeded } from '../../../simulation/machinery/random.ts';
import { type AuthRig, agentUser, onPrefix } from './authModel.ts';
import { createSigner, createUntrustedClient, prefixes } from './untrustedClient.ts';
import { startUsersAgent } from './usersAgent.ts';
import { createUsersWorld } from './usersWorld.ts';

const declarations: readonly DeclaredUsers[] = [
  { app: { read: ['/app/'] } },
  { app: { read: ['/app/'] } },
  { app: { readWrite: ['/app/'] } },
  {},
];
const others: DeclaredUsers = {
  shop: { readWrite: ['/shop/'] },
  kube: { root: true },
  patroni: { readWrite: ['/shop/'], gateway: true },
  legacy: { root: true },
};
const ofExtra = onPrefix('READ', '/extra/');

/** Returns how often the client's rights were checked, and how often etcd accepted one of its requests. */
export async function runUntrustedClient(rig: AuthRig, seed: number, steps: number) {
  const [world, random] = [createUsersWorld(), seeded(seed)];
  const signer = createSigner(world);
  const client = createUntrustedClient(rig, signer, random);
  const operator = rig.as('root');
  const [trail, restores] = [[] as string[], [] as (() => Promise<void>)[]];
  const counts = { checks: 0, accepted: 0 };
  const context = (what: string) => `seed ${seed}: ${what}, after\n${trail.join('\n')}`;
  let agent = startUsersAgent(world, rig);
  let isExtraGiven = false;
  let isClean = false;

  /** The client may have removed what a change needs. */
  async function byHand(...changes: readonly UserChange[]): Promise<void> {
    for (const change of changes) await operator.change(change, new Map()).catch(() => {});
  }

  async function attempt(): Promise<void> {
    const done = await client.attempt();
    counts.accepted += done.length;
    trail.push(...done.map((what) => `  the client: ${what}`));
  }

  /** Returns false if the round failed. */
  async function round(beforeCall = async (_name: string) => {}): Promise<boolean> {
    world.beforeCall = beforeCall;
    const problems = await agent.round().catch((error: Error) => error);
    world.beforeCall = async () => {};
    trail.push(`  a round: ${problems}`);
    isClean = Array.isArray(problems) && problems.length === 0 && world.settings.auth === true;
    if (isClean) await expectNoMoreRights();
    return Array.isArray(problems);
  }

  async function expectNoMoreRights(): Promise<void> {
    counts.checks++;
    const { read = [], readWrite = [] } = world.settings.users?.app ?? {};
    const given = { read: [...read, ...readWrite, ...(isExtraGiven ? ['/extra/'] : [])], write: readWrite };
    for (const identity of await client.identities())
      for (const access of ['read', 'write'] as const)
        for (const prefix of [...prefixes, '/'].filter((one) => !given[access].includes(one)))
          if (await identity.may(access, `${prefix}key`)) fail(context(`the client can ${access} ${prefix}`));
  }

  /** As the runbook says for agents without a user. Then auth must be on, if it has been. */
  async function quietRounds(): Promise<void> {
    if (
      await rig
        .as(agentUser)
        .readUsers({})
        .then(
          () => false,
          () => true,
        )
    )
      await byHand({ verb: 'addUser', user: agentUser }, { verb: 'grantRole', user: agentUser, role: 'root' });
    const mustBeOn = world.settings.auth === true && world.auth?.hasBeenOn;
    world.nowMs += 10_000;
    if (!(await round())) fail(context('an undisturbed round has failed'));
    if (mustBeOn && !(await operator.status()).enabled) fail(context('auth is still off'));
  }

  /** Returns what takes back a listed difference; nothing if the operator has given it. */
  function remedyFor({ kind, user, role, permission }: Difference): readonly UserChange[] {
    if (kind === 'removed') return [];
    if (user !== undefined && kind === 'password') return [{ verb: 'discardPassword', user }];
    if (role === undefined) return [];
    if (user !== undefined)
      return role === 'extra' && user === 'app' && isExtraGiven ? [] : [{ verb: 'revokeRole', user, role }];
    const isGiven = role === 'extra' && permission?.key === ofExtra.key && permission.permType === 'READ';
    return permission === undefined || isGiven ? [] : [{ verb: 'revokePermission', role, permission }];
  }

  function deploy(auth: boolean | undefined): void {
    const some = Object.entries(others).filter(() => random.chance(0.7));
    const users = { ...random.pick(declarations), ...Object.fromEntries(some) };
    world.settings = { users, ...(auth !== undefined && { auth }) };
    trail.push(`  ${JSON.stringify(world.settings)}`);
  }

  /** Runs a round, and `fault` before one of its calls. */
  function roundWith(fault: () => Promise<void>): Promise<boolean> {
    let calls = random.below(40);
    return round(async () => (calls-- === 0 ? fault() : undefined));
  }

  const actions: Record<string, () => unknown> = {
    'users change': () => deploy(world.settings.auth),
    'auth changes': () => deploy(random.pick([true, true, true, true, false, undefined])),
    'auth is disabled by hand': () => operator.switchTo(false),
    'auth is enabled by hand': () => operator.switchTo(true).catch(() => {}),
    'the client is dismissed': () => signer.dismiss(),
    'the leader changes': () => (agent = startUsersAgent(world, rig)),
    'the client acts during a round': () => round(async () => (random.chance(0.1) ? attempt() : undefined)),
    async 'the agent crashes'() {
      await roundWith(() => {
        world.beforeCall = () => Promise.reject(new Error('crashed'));
        return world.beforeCall('').then();
      });
      agent = startUsersAgent(world, rig);
    },
    async 'the agent hangs, and another one applies new settings'() {
      const hung = agent;
      let calls = random.below(40);
      let takeover: Promise<unknown> | undefined;
      world.beforeCall = async (name) => {
        // A request that has left the agent can no longer be held back.
        if (calls-- > 0 || takeover || ['change', 'switchTo'].includes(name)) return;
        world.nowMs += 20_000;
        agent = startUsersAgent(world, rig);
        deploy(random.pick([world.settings.auth, true]));
        takeover = round();
        await takeover;
      };
      await hung.round().catch(() => {});
      await takeover;
      world.beforeCall = async () => {};
    },
    async 'the operator gives or takes a role'() {
      await quietRounds();
      if (!isClean) return;
      isExtraGiven = !isExtraGiven;
      await byHand({ verb: 'addRole', role: 'extra' }, { verb: 'grantPermission', role: 'extra', permission: ofExtra });
      await byHand({ verb: isExtraGiven ? 'grantRole' : 'revokeRole', user: 'app', role: 'extra' });
      await quietRounds();
      if (!isClean) fail(context("the operator's change is not trusted"));
    },
    async 'the operator takes back what is listed, and accepts the rest'() {
      await quietRounds();
      await byHand(...listDifferences(world.auth?.noted).flatMap(remedyFor));
      await quietRounds();
      if (world.auth?.distrust === undefined) world.accept('withoutSuspended');
      await quietRounds();
    },
    'a backup is made': async () => restores.length < 2 && restores.push(await rig.backUp()),
    async 'a backup is restored'() {
      if (restores.length === 0) return;
      await random.pick(restores)();
      world.noteRestore();
      agent = startUsersAgent(world, rig);
      // An agent of an earlier release leaves that to the duty.
      if (world.settings.auth && world.auth?.hasBeenOn && random.chance(0.7))
        await agent.secureRestored().catch(() => {});
    },
  };

  world.setSecret('patroni', 'of-patroni');
  await signer.issue(false);
  await byHand({ verb: 'addUser', user: 'legacy' });
  deploy(true);
  await quietRounds();
  for (let step = 0; step < steps; step++) {
    const [name, act] = random.pick(Object.entries(actions));
    trail.push(name);
    await act();
    for (let attempts = random.below(4); attempts > 0; attempts--) await attempt();
    if (random.chance(0.6)) await quietRounds();
  }
  return counts;
}

/** The old cluster of an adoption: its faults, what its operator does, and what must hold at the end. */
import { setTimeout as sleep } from 'node:timers/promises';
import { clientUrl, isAt } from '#model/dns/addresses.ts';
import { type AdoptionRecord, hasReached } from '#model/record/adoption.ts';
import { oldLockKeys } from '#model/rules/adoptionSteps.ts';
import { callV2, membersAt } from '../../../../infra/local/aws/predecessor/appliance.ts';
import { oldNameAddresses, oldState } from '../../../cluster/support/adoption.ts';
import { crash } from '../../../cluster/support/instanceFaults.ts';
import { itemOf, putItem } from '../../../cluster/support/record.ts';
import { runs } from '../../etcd/etcdNode.ts';
import type { Fault } from './fault.ts';
import type { Story } from './scenario.ts';
import { diskOf, doom, type Host, hostsOf, oldHostsOf, type Scene } from './scene.ts';
import { execute, until } from './waits.ts';

export const adoptionOf = ({ cluster }: Scene) => itemOf(cluster, 'adoption');

export const unconfirmed = { observeSeconds: 5 };

/** Returns the input that continues the adoption after a rollback has begun; undefined if none has. */
export function afterRollback(adoption: AdoptionRecord | null | undefined): object | undefined {
  if (adoption?.phase === 'releasing') return { action: 'resume' };
  return hasReached(adoption, 'leaving') ? unconfirmed : undefined;
}

function isMember(scene: Scene, host: Host): boolean {
  const node = diskOf(scene, host)?.node;
  return node !== undefined && runs(node) && scene.serving?.world.etcd.memberOf(node) !== undefined;
}

/** Leaves two old members, which the appliance needs to replace one without our help. */
const onOldHost =
  (cause: (host: Host) => Promise<void>): Fault =>
  async ({ scene, random, say }) => {
    await sleep(random.pick([1, 300, 3_000]) * random.next());
    const members = oldHostsOf(scene).filter((host) => isMember(scene, host));
    const host = members.length > 2 ? random.pick(members) : undefined;
    if (host === undefined || !doom(scene, [host])) return;
    scene.struckAtMs = Date.now();
    say(host.instanceId);
    await cause(host);
  };

export const oldFaults = {
  oldInstanceIsLost: onOldHost(({ region, instanceId }) => region.services.ec2.lose(instanceId)),
  oldInstanceIsTerminated: onOldHost(({ region, instanceId }) => region.services.ec2.terminate(instanceId, 'a fault')),
  oldInstanceReboots: onOldHost(({ region, instanceId }) => region.services.ec2.reboot(instanceId)),
  oldEtcdCrashes: onOldHost(({ region, instanceId }) => crash(region, instanceId)),
  async oldLockKeysDisappear({ scene, random, say }) {
    await sleep(random.between(0, 30_000));
    say();
    for (const key of oldLockKeys) scene.serving?.v2Store.remove(key);
  },
} satisfies Record<string, Fault>;

/**
 * docs/runbook.md#adoption-halted: terminates old instances that stay down, removes members that never started, and
 * deploys the current endpoints.
 */
export async function repairOldCluster(scene: Scene): Promise<void> {
  if (hasReached(await adoptionOf(scene), 'removing')) return;
  // The appliance needs four rounds to replace a member.
  await sleep(150_000);
  for (const { region, instanceId } of oldHostsOf(scene).filter((host) => !isMember(scene, host))) {
    scene.watch.say('OPERATOR', `terminates ${instanceId}`);
    await region.services.ec2.terminate(instanceId, 'the operator');
  }
  const settings = await itemOf(scene.cluster, 'settings');
  const endpoints = oldHostsOf(scene)
    .filter((host) => isMember(scene, host))
    .map(({ address }) => clientUrl(address));
  const through = oldHostsOf(scene).find((host) => isMember(scene, host))?.address ?? '';
  const hosts = [...hostsOf(scene), ...oldHostsOf(scene)];
  for (const { id, name, peerURLs } of await membersAt(through)) {
    if (name !== '' || hosts.some(({ address }) => isAt(peerURLs, address))) continue;
    scene.watch.say('OPERATOR', `removes the member ${id}`);
    await callV2(through, 'DELETE', `members/${id}`);
  }
  await putItem(scene.cluster, { ...settings, adopt: { ...settings?.adopt, endpoints } });
}

/** The old names have the new members, the lock keys are gone, and no old instance can start. */
export const expectAdopted: Story = ({ scene }) =>
  until(async () => {
    const addresses = hostsOf(scene)
      .map(({ address }) => address)
      .sort();
    const { keys, suspended, desiredCapacity } = await oldState(scene.cluster, addresses[0]);
    const found = [
      oldNameAddresses(scene.cluster),
      keys,
      suspended.includes('Launch'),
      desiredCapacity,
      oldHostsOf(scene).length,
    ];
    return `${found}` === `${[addresses, 0, true, 0, 0]}`
      ? null
      : `the old cluster is left with ${JSON.stringify(found)}`;
  });

/** Without the keys, an old leader removes the new members. They join again once the keys have existed for a round. */
export const oldLeaderRemovesNewMembers: Story = async ({ scene }) => {
  await execute(scene, 'AdoptCluster', unconfirmed);
  const { etcd } = scene.serving?.world ?? {};
  scene.watch.say('FAULT', 'the lock keys are deleted again and again, and an old member restarts');
  const deleting = setInterval(() => oldLockKeys.map((key) => scene.serving?.v2Store.remove(key)), 5);
  // The old leader only acts if the members have changed, or one of them is down.
  const follower = oldHostsOf(scene).find((host) => diskOf(scene, host)?.node !== etcd?.leader) as Host;
  await follower.region.services.ec2.terminate(follower.instanceId, 'a fault');
  await until(async () => (etcd?.members().length === 2 ? null : 'the old leader has not removed the new members'));
  await sleep(60_000);
  if (etcd?.members().length !== 2) throw new Error('a member has joined without the lock key');
  clearInterval(deleting);
};

/** Old instances without data can form an empty cluster. Its leader overwrites the old names, as this story does. */
export const oldNamesAreOverwritten: Story = async ({ scene }) => {
  await execute(scene, 'AdoptCluster', { confirm: 'etcd', emptyGroup: false, ...unconfirmed });
  const [host] = oldHostsOf(scene) as [Host];
  const { zones } = host.region.services.route53;
  scene.watch.say('FAULT', 'an old instance writes the old names');
  for (const zone of zones.all()) {
    const overwritten = zone.recordSets.map((set) =>
      set.Name?.startsWith('etcd-server.') ? { ...set, ResourceRecords: [{ Value: host.address }] } : set,
    );
    zones.replace({ ...zone, recordSets: overwritten });
  }
  await until(async () => {
    const problems = (await scene.cluster.members()).flatMap(({ status }) => status?.problems ?? []);
    const isReported = problems.some(({ text }) => text.includes(host.address));
    return isReported && !oldNameAddresses(scene.cluster).includes(host.address) ? null : 'the names are not corrected';
  }, 60_000);
};

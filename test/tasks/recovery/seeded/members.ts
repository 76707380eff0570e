/** Real members of etcd without agents, whose leader, membership and release a history changes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { peerUrl } from '#model/dns/addresses.ts';
import { buildEtcdArguments } from '#model/process/arguments.ts';
import { flagArguments } from '#model/process/flags.ts';
import { logName } from '#storage/wal/writer.ts';
import { readProgress } from '../../../../agent/clients/etcd/etcdProgress.ts';
import { exchange } from '../../../../agent/clients/http.ts';
import { resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { newFolder } from '../../../folders.ts';
import { ownAddress } from '../../../loopback.ts';

export interface Member {
  readonly name: string;
  readonly address: string;
  readonly dataDir: string;
  version: string;
  stop(): Promise<unknown>;
}

/** Calls etcd's JSON gateway. Throws etcd's message. */
export async function call({ address }: Pick<Member, 'address'>, path: string, request: object = {}, token?: string) {
  const { status, body } = await exchange({
    method: 'POST',
    url: `http://${address}:2379/v3${path}`,
    headers: token === undefined ? {} : { authorization: token },
    body: JSON.stringify(request),
    timeoutMs: 60_000,
  });
  if (status !== 200) throw new Error(`${path}: ${body}`);
  return JSON.parse(body);
}

/** The strict check would refuse changes of the membership for five seconds after each start. */
const flags = ['--strict-reconfig-check=false', '--bcrypt-cost=4', '--pre-vote=true', '--election-timeout=3000'];
/** Several times the log of a long history. */
const logBytes = 1024 ** 2;

export type Members = ReturnType<typeof createMembers>;

interface LargeValues {
  /** Of all of them. */
  readonly bytes: number;
  /** From etcd 3.5.14 on. */
  readonly catchUpEntries: number;
}

/** @param snapshotCount entries between two raft snapshots */
export function createMembers(firstVersion: string, snapshotCount: number, large?: LargeValues) {
  const folder = newFolder();
  let count = 0;
  function describeMember(version: string): Member {
    const name = `i-${++count}`;
    return { name, address: ownAddress(count), dataDir: join(folder, name), version, stop: async () => {} };
  }
  const all = [firstVersion, firstVersion, firstVersion].map(describeMember);

  async function start(member: Member, clusterState: 'new' | 'existing') {
    const members = all.map(({ name, address }) => ({ name, peerUrl: peerUrl(address) }));
    const spec = { ...member, members, clusterState, clusterToken: 'seeded', tuning: { snapshotCount } };
    const catchUp = flagArguments(member.version, large ? [`snapshot-catchup-entries=${large.catchUpEntries}`] : []);
    const args = [...buildEtcdArguments(spec), ...flags, ...catchUp];
    const etcd = spawn(await resolveEtcd(member.version), args, { stdio: 'ignore' });
    const ended = once(etcd, 'exit');
    member.stop = () => {
      etcd.kill('SIGKILL');
      return ended;
    };
    await eventually(`the start of ${member.name}`, () => readProgress(member.address, member.version));
    // etcd preallocates 64 MB of zeros, which would take most of the time of each restore.
    truncateSync(join(member.dataDir, 'member', 'wal', logName(0, 0)), logBytes + (large?.bytes ?? 0));
  }

  const readId = async (member: Member) => (await call(member, '/maintenance/status')).header.member_id;

  const findLeader = () =>
    eventually('a leader', async () => {
      for (const member of all) {
        const { leaderId, memberId } = await readProgress(member.address, member.version);
        if (leaderId === memberId) return member;
      }
      return null;
    });

  /** Waits until each member has applied all entries. */
  async function settle() {
    for (const member of all)
      await eventually(`a read from ${member.name}`, () => call(member, '/kv/range', { key: 'AA==' }));
  }

  async function moveLeader(to: Member) {
    const request = { targetID: await readId(to) };
    await eventually('the move', async () => call(await findLeader(), '/maintenance/transfer-leadership', request));
    await settle();
  }

  async function makeFollower(member: Member) {
    if ((await findLeader()) === member) await moveLeader(all.find((other) => other !== member) as Member);
  }

  return {
    all,
    findLeader,
    moveLeader,
    start: () => Promise.all(all.map((member) => start(member, 'new'))),

    /** Adds a member, and removes the oldest one. */
    async replaceOldest(isLearner: boolean) {
      const old = all[0] as Member;
      await makeFollower(old);
      const leader = await findLeader();
      const added = describeMember(leader.version);
      const { member } = await call(leader, '/cluster/member/add', { peerURLs: [peerUrl(added.address)], isLearner });
      await settle();
      all.push(added);
      await start(added, 'existing');
      if (isLearner)
        await eventually('the promotion', () => call(leader, '/cluster/member/promote', { ID: member.ID }));
      await call(leader, '/cluster/member/remove', { ID: await readId(old) });
      all.shift();
      await old.stop();
    },

    /** etcd writes this change to its log, and refuses it only when it applies it. */
    async addExistingMember() {
      const leader = await findLeader();
      await call(leader, '/cluster/member/add', { peerURLs: [peerUrl(leader.address)] }).catch((error) => {
        if (!/Peer URLs already exists|ID already exist/.test(error.message)) throw error;
      });
    },

    async restart(member: Member, version: string) {
      await makeFollower(member);
      await settle();
      await member.stop();
      member.version = version;
      await start(member, 'existing');
    },

    async destroy() {
      await Promise.all(all.map((member) => member.stop()));
      rmSync(folder, { recursive: true });
    },
  };
}

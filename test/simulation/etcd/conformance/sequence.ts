/** A random sequence of membership changes, crashes, partitions and upgrades. It runs with etcd and with its model. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isAt, peerUrl } from '#model/dns/addresses.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { createEtcdClient } from '../../../../agent/clients/etcd/etcdClient.ts';
import { createEtcdMembership, EtcdRefusal } from '../../../../agent/clients/etcd/etcdMembership.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { type Random, seeded } from '../../machinery/random.ts';
import { createMembers, type Member, type Members } from './members.ts';

export interface Sequence {
  readonly seed: number;
  /** Releases at the start and at the end. */
  readonly from: string;
  readonly to: string;
  readonly network: string;
  readonly binaries: Readonly<Record<string, string>>;
}

/** Returns what it did, and etcd's answer. */
type Step = () => Promise<string>;

const steps = 10;
/** etcd notices a silent peer after 5 s, and counts a connected one after 5 s (ConnReadTimeout, HealthInterval). */
const noticedMs = 12_000;
/** The model has settled by then. */
const settledMs = 30_000;

/**
 * Returns two lines for each step: its answer, and the state of the cluster afterwards.
 * @param expected the lines of the model. Real etcd gets time to reach each of them, and stops at the first difference
 */
export async function transcriptOf(sequence: Sequence, expected?: readonly string[]): Promise<readonly string[]> {
  const members = createMembers(sequence.network, sequence.binaries);
  const random = seeded(sequence.seed);
  const lines: string[] = [];
  const agrees = () => expected === undefined || lines.every((line, index) => line === expected[index]);
  let serving: readonly Member[] = [];

  async function note(step: Step): Promise<void> {
    if (!agrees()) return;
    let line = '';
    const isFinal = async () => {
      line = await step();
      return expected === undefined || line === expected[lines.length] || line.endsWith(accepted);
    };
    await eventually('the answer of the model', isFinal, 15_000).catch((error: Error) => (line ||= error.message));
    lines.push(line);
  }

  async function take(step: Step): Promise<void> {
    await note(step);
    await sleep(expected === undefined ? settledMs : noticedMs);
    await note(async () => {
      serving = await servingOf(members);
      return stateOf(serving);
    });
  }

  try {
    for (let count = 0; count < 3; count++) members.listed.add(members.next(sequence.from));
    await take(done('start', () => Promise.all([...members.listed].map((one) => members.start(one, 'new')))));
    for (let count = 0; count < steps && agrees(); count++) await take(randomStep(members, serving, sequence, random));
    for (const one of members.listed) if (agrees() && isAway(one)) await take(repair(members, one));
    for (const one of members.listed) if (agrees()) await take(upgrade(members, one, sequence.to));
    return lines;
  } finally {
    await members.close();
  }
}

const accepted = ': accepted';
const isAway = ({ isCutOff, process }: Member) => isCutOff || process === null;

const done =
  (what: string, work: () => Promise<unknown>): Step =>
  () =>
    work().then(
      () => what + accepted,
      (error) => (error instanceof EtcdRefusal ? `${what}: refused` : Promise.reject(error)),
    );

const cut = (members: Members, one: Member, isCutOff: boolean) =>
  done(`${isCutOff ? 'cut off' : 'connect'} ${one.name}`, () => {
    one.isCutOff = isCutOff;
    return members.connect();
  });

const repair = (members: Members, one: Member) =>
  one.isCutOff ? cut(members, one, false) : done(`start ${one.name}`, () => members.start(one));

const upgrade = (members: Members, one: Member, version: string) =>
  done(`restart ${one.name} with ${version}`, async () => {
    await members.kill(one);
    await members.start(Object.assign(one, { version }));
  });

function randomStep(members: Members, serving: readonly Member[], { from }: Sequence, random: Random): Step {
  const all = [...members.listed];
  const [through] = serving;
  if (through === undefined) return repair(members, random.pick(all.filter(isAway)));
  const etcd = createEtcdMembership({ ...through, timeoutMs: 30_000 });
  const idOf = async ({ address }: Member) =>
    (await clientOf(through).members()).members.find(({ peerUrls }) => isAt(peerUrls, address))?.id ?? '1';
  const one = random.pick(all.filter((member) => member !== through));
  const fresh = members.next(from, getMinorFacts(from).learners && random.chance(0.7));
  const add = done(`add ${fresh.name}${fresh.isLearner ? ' as a learner' : ''}`, async () => {
    await etcd.add(peerUrl(fresh.address), fresh.isLearner);
    members.listed.add(fresh);
  });
  const remove = done(`remove ${one.name}`, async () => {
    await etcd.remove(await idOf(one));
    members.listed.delete(one);
    await members.kill(one);
  });
  const promote = (learner: Member) =>
    done(`promote ${learner.name}`, async () => {
      await etcd.promote(await idOf(learner));
      learner.isLearner = false;
    });
  return random.pick([
    ...(all.length < 5 ? [add, add] : []),
    ...(all.length > 2 ? [remove] : []),
    ...all.filter(({ isLearner }) => isLearner).map(promote),
    ...all.filter(isAway).map((away) => repair(members, away)),
    ...(isAway(one) ? [] : [done(`kill ${one.name}`, () => members.kill(one)), cut(members, one, true)]),
  ]);
}

const clientOf = (member: Member, clusterVersion: string | null = null) =>
  createEtcdClient({ ...member, clusterVersion, timeoutMs: 3_000 });

/** Returns the members that acknowledge a write. */
async function servingOf({ listed }: Members): Promise<readonly Member[]> {
  const write = async (one: Member) => clientOf(one, (await clientOf(one).version()).cluster).probe(one.name);
  const results = await Promise.allSettled([...listed].map(write));
  return [...listed].filter((_, index) => results[index]?.status === 'fulfilled');
}

async function stateOf(serving: readonly Member[]): Promise<string> {
  if (serving[0] === undefined) return '  no member serves';
  const client = clientOf(serving[0]);
  const listed = (await client.members()).members.map(
    ({ name, isLearner }) => (name || 'new') + (isLearner ? ' (learner)' : ''),
  );
  return `  ${serving.map(({ name }) => name)} serve; members ${listed.sort()}; version ${(await client.version()).cluster}`;
}

/** The member i-1 in a cluster of three, for the tests of an upgrade step. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from '@jest/globals';
import type { MemberSpec } from '#model/process/arguments.ts';
import type { StepInput } from '../../../agent/commands/stepActions.ts';
import { upgradeMember } from '../../../agent/commands/upgradeMember.ts';
import { createDisk } from '../../../agent/duties/runtime/disk.ts';
import { layoutBelow } from '../../../agent/host/layout.ts';
import { inFakeTime } from '../../fakes/time.ts';
import { newFolder } from '../../folders.ts';
import { partly } from '../../partly.ts';
import { freeTurns } from '../duties/freeTurns.ts';
import { healthyMember, knownMember } from '../model/members.ts';
import { contextWith } from './fakeMember.ts';

export const [older, newer] = ['3.4.45', '3.5.36'];

const usual = {
  /** The release before the current one. */
  previous: null as string | null,
  /** Versions as which this member is healthy. */
  healthyAs: [older, newer],
  /** Whether the other members reach it; null: if it is healthy. */
  reached: null as boolean | null,
  others: [true, true],
  leaderId: '2',
  clusterVersions: ['3.4.0'],
  ownClusterVersion: null as string | null,
  pid: 1 as number | null,
  exits: [] as string[],
  /** A version whose v3 API does not work over TLS, because of how it was built. */
  lacksHttp2: '',
  words: 'panic: it is broken',
  alone: false,
  viewFails: false,
  /** Tokens of the lock, and of the newest command. */
  token: 7,
  newestToken: 7,
};
export type World = typeof usual;

export const specOf = (version: string) =>
  partly<MemberSpec>({ name: 'i-1', version, dataDir: '/data', address: '10.0.0.1', members: [], clusterState: 'new' });

/** @param after what changes in the world after an event */
export function running(version: string, changes: Partial<World> = {}, after: Record<string, Partial<World>> = {}) {
  const world = { ...usual, ...changes };
  const events: string[] = [];
  const audited: object[] = [];
  /** The release that it ran at each write of its own key. */
  const writtenAs: string[] = [];
  const happens = (event: string) => void (events.push(event) && Object.assign(world, after[event]));
  const layout = layoutBelow(newFolder());
  const disk = createDisk(layout);
  let runs = version;
  disk.keepMember(specOf(version));
  if (world.previous !== null) disk.keepPreviousMember(specOf(world.previous));
  const isWell = () => world.healthyAs.includes(runs);
  const context = contextWith({
    layout,
    disk,
    supervisor: {
      get crashLooping() {
        return world.exits.includes(runs);
      },
      get pid() {
        return world.pid;
      },
      async swap(_purpose: string, next) {
        runs = (await next())?.binary ?? runs;
        await sleep(700);
        happens(runs);
      },
      lastOutput: async () => world.words,
    },
    record: {
      audit: async (entry: object) => void audited.push(entry),
      lock: async () => ({ holder: 'upgrade', token: world.token }),
    },
    turns: freeTurns(),
    async readClusterView() {
      if (world.viewFails) return { state: null, reason: 'no member answers', alone: world.alone };
      const members = [world.reached ?? isWell(), ...world.others].map((healthy, index) =>
        knownMember(`i-${index + 1}`, { id: `${index + 1}`, healthy }),
      );
      const peers = world.clusterVersions.map((clusterVersion) => ({ clusterVersion }));
      return { state: { members: members.reverse(), leaderId: world.leaderId, peers } };
    },
    observe: async () => ({
      status: {
        ...healthyMember,
        clusterVersion: world.ownClusterVersion,
        crashLooping: world.exits.includes(runs),
        serverVersion: runs,
        readAndWrite: isWell() ? { ok: true } : { ok: false, error: 'it hangs' },
        offersHttp2: runs === world.lacksHttp2 ? false : null,
      },
    }),
    // The path of a binary is its version.
    install: async (release: string) => release,
    drain: async () => happens('drain'),
    undrain: async () => happens('undrain'),
    uptimeSeconds: async () => 60,
    writeOwnKey: async () => void writtenAs.push(runs),
    membership: () => ({ moveLeader: async () => happens('handOver') }),
    transport: { files: {}, read: () => ({ started: null, onDisk: null }) },
    describe: async () => ({ answersReads: true }),
    isSuperseded: () => world.newestToken > context.fencingToken,
  });
  const upgrade = (input: Partial<StepInput> = {}) =>
    inFakeTime(() =>
      upgradeMember({ version: newer, snapshotCount: 0, v2Api: false, timeoutMs: 4_950, ...input }, context),
    );
  return { world, events, audited, writtenAs, context, upgrade };
}

export function fault(name: string, text: string | RegExp) {
  return {
    fault: name,
    message: typeof text === 'string' ? expect.stringContaining(text) : expect.stringMatching(text),
  };
}

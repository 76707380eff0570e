/** Reads and writes the agent's notes on the data volume: owner, registration, and data that was set aside. */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { MemberSpec } from '#etcd/arguments.ts';
import { factsOf } from '#etcd/minors.ts';
import type { Start } from '#etcd/start.ts';
import { createCopies } from '../host/copies.ts';
import { namesIn, readIfThere, readJson, writeDurably } from '../host/files.ts';
import type { Layout } from '../host/layout.ts';

/** Written before the etcd of a new member starts. */
export interface Registration {
  readonly memberId: string;
  /** Written and synced before etcd starts: from then on, the member may have voted. */
  readonly started: boolean;
  /** Set once it is a voter. A learner still has to be promoted. */
  readonly voter?: boolean;
}

/** A release that did not become healthy. */
export interface FailedSwap {
  readonly start: Start;
  /** Fencing token of the operation. */
  readonly fencingToken: number;
  /** The cause, and the end of etcd's log. */
  readonly why: string;
}

export interface Disk {
  /** Whether etcd's data directory contains a write-ahead log. Without one, etcd treats the directory as empty. */
  hasMember(): boolean;
  /** Whether etcd has ever written to this disk. If it has and there is no member, the data was lost. */
  hasRun(): boolean;
  noteRun(): void;
  /** Instance id that the data belongs to; null if none was written, or the note is damaged. */
  owner(): string | null;
  own(instanceId: string): void;
  claim(): string | null;
  /** Creates the claim, and syncs it before any other instance can read it. */
  newClaim(): string;
  registration(): Registration | null;
  register(registration: Registration | null): void;
  /**
   * How this member was last started; null if unknown. Stored on the root volume, and on the data volume if there is
   * space.
   */
  member(): MemberSpec | null;
  keepMember(spec: MemberSpec): void;
  /** How it ran before the last change of the release, for a rollback; null: none. */
  previousMember(): MemberSpec | null;
  keepPreviousMember(spec: MemberSpec): void;
  /** The last release that was given up. It is not tried again for the same operation. */
  failedSwap(): FailedSwap | null;
  noteFailedSwap(failed: FailedSwap): void;
  /**
   * Moves the data to a named folder and removes all notes that tie this disk to a member. Deletes the data of a
   * learner.
   * @returns the new path; null if there was no data
   */
  setAside(why: string): string | null;
}

/** How many folders are kept. Older ones are deleted. */
const keptSetAside = 3;

export function createDisk(layout: Layout): Disk {
  const { dataVolume, dataDir, claim, owner, ran, registration, setAside, state } = layout;
  const copies = createCopies(layout);
  const memberFile = join(state, 'member.json');
  /**
   * Needed if the root volume was replaced: the data may have been written by a later release than that of the
   * bootstrap.
   */
  const memberCopy = join(dataVolume, 'member.json');
  const previousFile = join(state, 'previous-member.json');
  const failedFile = join(state, 'failed-swap.json');
  const member = () => readJson<MemberSpec>(memberFile) ?? readJson<MemberSpec>(memberCopy);
  function moveData(why: string): string {
    mkdirSync(setAside, { recursive: true, mode: 0o700 });
    copies.limit(keptSetAside - 1);
    const kept = join(setAside, `${new Date().toISOString().replaceAll(':', '')}-${why}`);
    renameSync(dataDir, kept);
    return kept;
  }
  return rememberingRuns({
    hasMember: () => namesIn(join(dataDir, 'member', 'wal')).some((name) => name.endsWith('.wal')),
    hasRun: () => ran.some((file) => existsSync(file)),
    noteRun() {
      for (const file of ran) if (!existsSync(file)) writeDurably(file, `${new Date().toISOString()}\n`);
      // A full volume would have no room for it later.
      mkdirSync(setAside, { recursive: true, mode: 0o700 });
    },
    // With a damaged note, the data would count as another instance's.
    owner: () => /^i-\w+$/.exec(readIfThere(owner)?.trim() ?? '')?.[0] ?? null,
    own: (instanceId) => writeDurably(owner, `${instanceId}\n`),
    claim: () => readIfThere(claim)?.trim() ?? null,
    newClaim() {
      const fresh = randomUUID();
      writeDurably(claim, `${fresh}\n`);
      return fresh;
    },
    registration: () => readJson<Registration>(registration),
    register(note) {
      if (note === null) rmSync(registration, { force: true });
      else writeDurably(registration, JSON.stringify(note));
    },
    member,
    keepMember(spec) {
      const text = JSON.stringify(spec);
      writeDurably(memberFile, text);
      rmSync(memberCopy, { force: true });
      try {
        writeDurably(memberCopy, text);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
      }
    },
    previousMember: () => readJson<MemberSpec>(previousFile),
    keepPreviousMember: (spec) => writeDurably(previousFile, JSON.stringify(spec)),
    failedSwap: () => readJson<FailedSwap>(failedFile),
    noteFailedSwap: (failed) => writeDurably(failedFile, JSON.stringify(failed)),
    setAside(why) {
      const learners = isLearners(readJson<Registration>(registration), member());
      if (learners) rmSync(dataDir, { recursive: true, force: true });
      const kept = existsSync(dataDir) ? moveData(why) : null;
      // After the data: without its notes, it would start as this instance's. While `ran` exists, a boot repeats this.
      const ofMember = [claim, owner, registration, memberFile, memberCopy, previousFile, ...ran];
      for (const file of ofMember) rmSync(file, { force: true });
      return kept;
    },
  });
}

/**
 * Returns whether the data belongs to a learner. A learner has acknowledged nothing, and all its data came from other
 * members, so a copy is not needed.
 */
export function isLearners(registration: Registration | null, spec: Pick<MemberSpec, 'version'> | null): boolean {
  return registration !== null && !registration.voter && spec !== null && factsOf(spec.version).learners;
}

/** Remembers in memory that etcd has run, even if the files are deleted. Only `setAside` resets it. */
export function rememberingRuns(disk: Disk): Disk {
  let seen = false;
  return {
    ...disk,
    hasRun() {
      seen ||= disk.hasRun();
      return seen;
    },
    noteRun() {
      seen = true;
      disk.noteRun();
    },
    setAside(why) {
      const kept = disk.setAside(why);
      seen = false;
      return kept;
    },
  };
}

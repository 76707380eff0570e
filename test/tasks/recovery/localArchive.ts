/** The bucket of the cluster in localCluster.ts. Each test begins with the newest 3.5 in it, and without GitHub. */
import { hash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { beforeEach } from '@jest/globals';
import { archivedBackupKey, encodePart, type LogPart, logPartKey } from '#model/formats/archive.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { newFolder } from '../../folders.ts';
import { type GitHub, useGitHub } from '../../releases/gitHub.ts';
import { at, localAws, ms, now, record, useLocalCluster } from '../localCluster.ts';
import { packMember } from './packedMember.ts';

export const bucket = 'etcd-test';
export const archive = '20261217T100000Z-i-1';
/** It has no release, unless a test publishes one. */
export let gitHub: GitHub;
const store = () => localAws.services.s3.store;

/**
 * Registers the hooks of a test file.
 * @returns the temporary folder of the tasks
 */
export function useLocalArchive(environment: Readonly<Record<string, string>> = {}): string {
  const TMPDIR = newFolder();
  // A restore finds these releases installed. They cannot be executed, which says nothing about the data.
  for (const version of ['2.3.8', latestPatch('3.5')]) {
    mkdirSync(join(TMPDIR, 'etcd-releases', version), { recursive: true });
    writeFileSync(join(TMPDIR, 'etcd-releases', version, 'etcd'), '#!/bin/sh\n');
  }
  useLocalCluster({ BUCKET: bucket, TMPDIR, ...environment });
  gitHub = useGitHub();
  beforeEach(() => {
    for (const name of [bucket, 'other', 'copy-other']) {
      store().createBucket(name);
      for (const { key } of store().list(name, '', '', 1_000)) store().delete(name, key);
    }
    offerRelease(latestPatch('3.5'));
  });
  return TMPDIR;
}

/** Makes these releases the only ones in the bucket. */
export function offerRelease(...versions: readonly string[]): void {
  const releases = [...new Set(versions)].map((version) => `releases/etcd-v${version}-linux-amd64.tar.gz`);
  store().offer(bucket, { keys: () => releases.flatMap((key) => [key, `${key}.sha256`]), produce: async () => {} });
}

const packed = await packMember();

/** @param content default: the data of a member, which is a damaged content for any other object */
export async function put(key: string, content: Buffer | string = packed, into = bucket): Promise<string> {
  await store().put(into, key, Readable.from([Buffer.from(content)]));
  return key;
}
export const remove = (key: string) => store().delete(bucket, key);
export const exists = (key: string) => store().get(bucket, key) !== null;

const file = { bytes: 4, sha256: hash('sha256', packed), etcdVersion: latestPatch('3.5'), v2Api: false };
type Place = { readonly archive?: string; readonly into?: string; readonly token?: string };

/** Stores a backup that began a second before it was complete. It can contain two entries after `from`. */
export async function backup(from: number, seconds: number, options: Place & Record<string, unknown> = {}) {
  const { into, token = 'etcd', ...more } = options;
  const place = { archive: more.archive ?? archive, from, upTo: from + 2, beganMs: ms(seconds - 1), atMs: ms(seconds) };
  const data = await put(`base/${token}/${place.archive}/${from}.tar.gz`, packed, into);
  const about = { ...file, key: data, clusterId: 'c', writes: 50, revision: from, lastRevision: from, ...more };
  return { key: await put(archivedBackupKey(token, place), JSON.stringify(about), into), data };
}

/**
 * Stores a part of the log, with marks at its fifth entry and five seconds later at its end.
 * @returns its key
 */
export function part(first: number, last: number, seconds: number, options: Place & Partial<LogPart> = {}) {
  const { into, token = 'etcd', ...more } = options;
  const mark = (index: number, atMs: number) => ({ index, atMs, revision: index });
  const marks = [mark(first + 4, ms(seconds - 5)), mark(last, ms(seconds))];
  const about = {
    cluster: 'etcd',
    clusterId: 'c',
    etcdVersion: latestPatch('3.5'),
    writes: last * 10,
    marks,
    entries: [],
  };
  const key = logPartKey(token, { archive: more.archive ?? archive, first, last, term: 2, atMs: ms(seconds) });
  return put(key, gzipSync(encodePart({ ...about, ...more })), into);
}

/** Stores a backup at second 1, and the log until entry 20 at second 10 and entry 30 at second 20. */
export async function shortArchive(place: Place = {}) {
  return { ...(await backup(10, 1, place)), first: await part(11, 20, 10, place), last: await part(21, 30, 20, place) };
}

/** The item `archive` for `shortArchive`. */
export const archived = { id: archive, clusterId: 'c', last: { index: 30, term: 2 }, writes: 300, at: at(20) };
export const folder = 'data/etcd/recovered-5/';
export const request = { to: null, until: null, from: null, number: 1, writes: 0, laterWrites: 0, newestUntil: now };
export const recovering = { ...request, token: 5, folder, members: [], differing: [], dormantToken: 0 };

/** Describes the data with which a cluster starts. */
export const storedData = (key = 'data/etcd/member-1.tar.gz', member = 'i-last') => ({
  ...file,
  key,
  member,
  storedAt: at(30),
  clusterId: null,
  raftIndex: null,
});

/** Describes the data of an old member. */
export const copyOf = (member: string, lastIndex = 30, more: object = {}) => ({
  ...file,
  member,
  key: `backups/etcd/${member}.tar.gz`,
  log: { lastTerm: 2, lastIndex },
  ...more,
});

export async function storeCopies(copies: readonly ReturnType<typeof copyOf>[], dormantToken = 0): Promise<void> {
  for (const { key } of copies) await put(key);
  await record(Object.fromEntries(copies.map((data) => [`copy#${data.member}`, { dormantToken, data }])));
}

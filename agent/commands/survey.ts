/** Collects what an upgrade has to know about this member. */

import { getTransport, toStart } from '#model/process/arguments.ts';
import { selectFirstNames, shortenText } from '#model/reports/shortTexts.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { parseMinor } from '#model/versions/versions.ts';
import { getDatabasePath, readBucketValues } from '#storage/bbolt/database.ts';
import { dataSize, newestSnapshotIndex } from '#storage/dataDir.ts';
import { listV2Keys } from '#storage/snap/v2Store.ts';
import { createEtcdClient, readEtcdVersion } from '../clients/etcd/etcdClient.ts';
import { ownArch } from '../clients/officialReleases.ts';
import { createCopies } from '../host/copies.ts';
import { describeError, fallBackTo } from '../host/errors.ts';
import { freeBytes } from '../host/files.ts';
import { installedVersions } from '../host/releases.ts';
import type { Description, MemberSecurity, Survey } from '../protocol.ts';
import type { CommandContext } from './commandContext.ts';

const callTimeoutMs = 1_500;
/** A reply is one line of at most 24,000 characters. */
const mostProblemBytes = 200;

export async function survey(context: CommandContext): Promise<Survey> {
  const { layout, disk, identity } = context;
  // In parallel, so that an etcd that hangs does not delay the reply too long.
  const [description, answers] = await Promise.all([context.describe(), queryEtcd(identity.address, layout.dataDir)]);
  const spec = disk.member();
  const started = spec === null ? null : toStart(spec);
  return {
    description,
    security: describeSecurity(context),
    ...answers,
    ...findFalseRemovals(description, layout.dataDir),
    snapshotIndex: newestSnapshotIndex(layout.dataDir),
    snapshotCount: started?.snapshotCount ?? 0,
    v2Api: started?.v2Api ?? false,
    dataBytes: dataSize(layout.dataDir),
    // The agent deletes these copies if etcd needs the space.
    freeBytes: (freeBytes(layout.dataVolume) ?? 0) + createCopies(layout).reclaimable(),
    releasesFreeBytes: freeBytes(layout.releases) ?? 0,
    arch: ownArch,
    releases: installedVersions(layout.releases),
    clockMs: Date.now(),
  };
}

/** No API shows these marks. 3.5 reads the members from its v2 store, and 3.6 from the database (membership: UnsafeLoad). */
function findFalseRemovals(
  { etcd, member }: Description,
  dataDir: string,
): Pick<Survey, 'markedAsRemoved' | 'marksProblem'> {
  if (!member || parseMinor(etcd.version) !== '3.5') return {};
  try {
    const removedIds = readBucketValues(getDatabasePath(dataDir), 'members_removed').map(({ key }) => String(key));
    const markedAsRemoved = member.members.filter(({ id }) => removedIds.includes(id)).map(({ name }) => name);
    return markedAsRemoved.length === 0 ? {} : { markedAsRemoved };
  } catch (error) {
    return { marksProblem: shortenText(describeError(error), mostProblemBytes) };
  }
}

/** Returns the security settings that etcd was started with. Up to 3.1, it serves the certificates of its start. */
function describeSecurity({ disk, transport }: CommandContext): MemberSecurity {
  const spec = disk.member();
  const serves = spec === null ? 'plain' : getTransport(spec);
  if (spec === null || serves === 'plain') return { transport: 'plain', trusted: [], issuer: '', endsAt: null };
  const started = transport.startedWith();
  const shown = getMinorFacts(spec.version).tls.reloads ? transport.onDisk() : started;
  return {
    transport: serves,
    trusted: started?.trusted ?? [],
    issuer: shown?.issuer ?? '',
    endsAt: transport.state()?.endsAt ?? null,
  };
}

type Answers = Pick<Survey, 'raftIndex' | 'authEnabled' | 'v2Keys' | 'v2Problem'>;

async function queryEtcd(address: string, dataDir: string): Promise<Answers> {
  const versions = await readEtcdVersion(address, callTimeoutMs).catch(fallBackTo(null));
  if (versions === null) return { raftIndex: null, authEnabled: null, v2Keys: null, v2Problem: '' };
  const { server: version, cluster: clusterVersion } = versions;
  const client = createEtcdClient({ address, version, clusterVersion, timeoutMs: callTimeoutMs });
  const [raftIndex, authEnabled, v2] = await Promise.all([
    client.raftIndex().catch(fallBackTo(null)),
    client.authEnabled().catch(fallBackTo(null)),
    listV2Keys(client, dataDir).then(
      (keys) => ({ v2Keys: keys && selectFirstNames(keys), v2Problem: '' }),
      (error: Error) => ({ v2Keys: null, v2Problem: shortenText(describeError(error), mostProblemBytes) }),
    ),
  ]);
  return { raftIndex, authEnabled, ...v2 };
}

/** Runs the duties that follow this member's log: the note of its progress, the marks, and the archive. */
import { createMarkBook } from '#etcd/data/markBook.ts';
import type { Aws } from '../../clients/aws/aws.ts';
import { createProgressOfMember, progressOf } from '../../clients/etcd/etcdProgress.ts';
import { systemClock } from '../../host/clock.ts';
import { createHostTime } from '../../host/hostTime.ts';
import type { AgentParts } from '../agentParts.ts';
import type { MemberNotes } from '../process/memberNotes.ts';
import { createProgressNoting, noteProgressEveryMs } from '../process/progress.ts';
import { repeat } from '../repeat.ts';
import { type Archiver, type ArchiverOptions, createArchiver } from './archiver.ts';
import type { Backups } from './backups.ts';
import type { Upload } from './makeBackup.ts';
import { createMarking } from './marking.ts';

export interface ArchivingOptions
  extends Pick<AgentParts, 'identity' | 'layout' | 'supervisor' | 'record' | 'reports' | 'log'>,
    Pick<ArchiverOptions, 'agreedData'> {
  readonly aws: Pick<Aws, 'nowMs'>;
  readonly notes: MemberNotes;
  readonly backups: Pick<Backups, 'archive'>;
  readonly uploadObject: Upload;
}

export function startArchiving(options: ArchivingOptions): Archiver {
  const { log, identity, supervisor, record, notes } = options;
  const [marks, nowMs, pid] = [createMarkBook(), createHostTime(options.aws.nowMs), () => supervisor.pid];
  const marking = createMarking({
    marks,
    pid,
    nowMs,
    sleep: systemClock.sleep,
    readOwn: () => progressOf(identity.address, supervisor.version ?? ''),
    readMember: createProgressOfMember(identity.address),
    async archivedIndex(clusterId) {
      const known = await record.readArchive();
      return known?.clusterId === clusterId ? known.last.index : null;
    },
  });
  repeat('progress', noteProgressEveryMs, log, createProgressNoting({ notes, pid, read: marking.round }));
  const archiver = createArchiver({
    ...options,
    marks,
    nowMs,
    upload: options.uploadObject,
    archiveOfBackup: () => options.backups.archive,
  });
  repeat('archive', noteProgressEveryMs, log, () => {
    const leading = marking.leading();
    return archiver.round(leading && { ...leading, version: supervisor.version ?? '' });
  });
  return archiver;
}

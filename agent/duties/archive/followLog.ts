/** The duties that follow this member's log: the note of its progress, the marks, and the archive. */
import { createMarkBook } from '#etcd/data/markBook.ts';
import { createProgressOfMember, progressOf } from '../../clients/etcd/etcdProgress.ts';
import type { AgentContext } from '../context.ts';
import { createProgressNoting } from '../process/progress.ts';
import { type Archiver, type ArchiverOptions, createArchiver } from './archiver.ts';
import { createMarking } from './marking.ts';

export interface Archiving extends Pick<Archiver, 'behindMs'> {
  noteProgress(): Promise<void>;
  round(): Promise<void>;
}

export function followLog(context: AgentContext, agreedData: ArchiverOptions['agreedData']): Archiving {
  const { identity, supervisor, record, notes, backups, clock } = context;
  const [marks, nowMs, pid] = [createMarkBook(), clock.preciseMs, () => supervisor.pid];
  const marking = createMarking({
    marks,
    pid,
    nowMs,
    sleep: clock.sleep,
    readOwn: () => progressOf(identity.address, supervisor.version ?? ''),
    readMember: createProgressOfMember(identity.address),
    async archivedIndex(clusterId) {
      const known = await record.readArchive();
      return known?.clusterId === clusterId ? known.last.index : null;
    },
  });
  const archiver = createArchiver({ ...context, marks, nowMs, agreedData, archiveOfBackup: () => backups.archive });
  return {
    noteProgress: createProgressNoting({ notes, pid, read: marking.round }),
    round() {
      const leading = marking.leading();
      return archiver.round(leading && { ...leading, version: supervisor.version ?? '' });
    },
    behindMs: archiver.behindMs,
  };
}

/** Describes a hop. Pure. */
import type { Hop } from '../../../tasks/upgrade/tasks.ts';

const remarks = { minor: '', patch: ', a patch', downgrade: ', a downgrade', rollBack: ', rollback' } as const;

/** Returns a text such as `3.5.31 to 3.5.36, a patch`. */
export function describeHop({ kind, from, to }: Pick<Hop, 'kind' | 'from' | 'to'>): string {
  if (kind === 'restart') return `${to} restarted`;
  if (kind === 'finish') return `${to} finished`;
  return `${from} to ${to}${remarks[kind]}`;
}

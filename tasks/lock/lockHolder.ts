import type { LockRecord } from '#model/record/record.ts';
import { freed } from '#model/rules/lockRules.ts';
import { hasEnded } from '../aws/executions.ts';
import { readItem } from '../aws/record.ts';
import { mayTakeOver } from './decide/lockRules.ts';

/** The lock, as it concerns an execution that wants to take it. */
export interface LockFacts {
  /** Without a holder if a drill has left it: that has no work to resume. */
  readonly lock: LockRecord | null;
  /** Whether the lock belongs to another execution that has ended, and this one may take it over. */
  readonly holderEnded: boolean;
}

export async function lockFactsOf(lock: LockRecord | null, execution: string): Promise<LockFacts> {
  if (lock?.holder === undefined || lock.holder === execution) return { lock, holderEnded: false };
  if (lock.isDrill) return { lock: (await hasEnded(lock.holder)) ? freed(lock) : lock, holderEnded: false };
  return { lock, holderEnded: mayTakeOver(lock.holder, execution) && (await hasEnded(lock.holder)) };
}

/** Returns the facts for a plan. An execution that plans while it holds the lock was redriven, and resumes its own work. */
export async function readResumableLockFacts(execution: string): Promise<LockFacts> {
  const facts = await readLockFacts(execution);
  return facts.lock?.holder === execution ? { ...facts, holderEnded: true } : facts;
}

export async function readLockFacts(execution: string): Promise<LockFacts> {
  return lockFactsOf(await readItem('lock'), execution);
}

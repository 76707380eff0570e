import type { StateStatus } from './views.ts';

export type EndStatus = Exclude<StateStatus, 'waiting' | 'caught'>;

/** Returns the state status that corresponds to an execution's status. The server and the browser share this file. */
export function executionStatus(status: string): EndStatus {
  if (status === 'RUNNING' || status === 'PENDING_REDRIVE') return 'running';
  if (status === 'SUCCEEDED') return 'succeeded';
  return status === 'ABORTED' ? 'aborted' : 'failed';
}

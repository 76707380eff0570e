/** Starts and ends the calls of Tasks, and adds their history events. */
import { randomBytes, randomUUID } from 'node:crypto';
import { contextObject } from './contextObject.ts';
import { effectiveInput, stateOutput } from './dataflow.ts';
import type { TaskState } from './definition.ts';
import { dataLimitError, failureDetails, StatesError } from './errors.ts';
import { exitState, nextOf } from './flow.ts';
import type { Frame } from './frame.ts';
import { type EventType, inputDetails, outputDetails } from './history.ts';
import { exceedsDataLimit, type Json, type JsonObject } from './json.ts';
import { endCall, failState, within } from './recovery.ts';
import { resourceOf } from './resources.ts';
import type { Run } from './run.ts';

/** Task tokens are opaque to clients. The local AWS creates them in this format. */
export const tokenPattern = /^[A-Za-z0-9+/]{128}$/;
const newToken = () => randomBytes(96).toString('base64');

export function beginTask(run: Run, frame: Frame, state: TaskState): void {
  const { kind } = resourceOf(state);
  const token = kind === 'function with a token' ? newToken() : null;
  const input = effectiveInput(state, frame.input, contextObject(run, frame, { token }));
  const { TimeoutSeconds: timeout, HeartbeatSeconds: heartbeat = null } = state;
  const text = JSON.stringify(input);
  if (exceedsDataLimit(text)) throw dataLimitError(frame.state);
  record(run, frame, state, 'Scheduled', {
    ...(kind === 'function' ? { resource: state.Resource, ...inputDetails(text) } : { parameters: text }),
    ...(timeout !== undefined && { timeoutInSeconds: timeout }),
  });
  record(run, frame, state, 'Started');
  frame.attempt += 1;
  frame.phase = 'task';
  frame.call = {
    arguments: input,
    token,
    heartbeatSeconds: token === null ? null : heartbeat,
    submitted: false,
    nestedName: kind === 'execution' ? randomUUID() : null,
    nestedArn: null,
  };
  if (token !== null) run.store.openToken(token, run.arn, frame.id, frame.attempt);
  if (timeout !== undefined) run.setTimer(frame, 'timeout', Date.now() + timeout * 1000);
  armHeartbeat(run, frame);
  run.effects.push({ kind: 'call', frame: frame.id, attempt: frame.attempt });
}

/** Restarts the heartbeat timer. */
export function armHeartbeat(run: Run, frame: Frame): void {
  const heartbeat = frame.call?.heartbeatSeconds ?? null;
  if (heartbeat !== null) run.setTimer(frame, 'heartbeat', Date.now() + heartbeat * 1000);
}

type What = 'Scheduled' | 'Started' | 'Submitted' | 'Succeeded' | 'Failed' | 'TimedOut';

/** Adds an event of a Task. Functions by ARN have event types of their own. */
function record(run: Run, frame: Frame, state: TaskState, what: What, details?: JsonObject): void {
  const { kind, resourceType, resource } = resourceOf(state);
  if (kind === 'function') run.event(frame, `LambdaFunction${what}` as EventType, details);
  else run.event(frame, `Task${what}`, { resourceType, resource, ...details });
}

/** Records that the service accepted the request of a Task that waits for its result. */
export function submitTask(run: Run, frame: Frame, output: Json): void {
  const state = run.stateOf(frame);
  if (state.Type !== 'Task' || frame.call === null) return;
  frame.call.submitted = true;
  record(run, frame, state, 'Submitted', outputDetails(JSON.stringify(output)));
}

export function succeedTask(run: Run, frame: Frame, result: Json): void {
  const state = run.stateOf(frame);
  if (state.Type !== 'Task') return;
  const text = JSON.stringify(result);
  if (exceedsDataLimit(text)) {
    failTask(run, frame, dataLimitError(state.Resource));
    return;
  }
  const context = contextObject(run, frame, { token: frame.call?.token ?? null });
  finishCall(run, frame);
  within(run, frame, () => {
    record(run, frame, state, 'Succeeded', outputDetails(text));
    exitState(run, frame, stateOutput(state, frame.input, result, context), nextOf(state));
  });
}

/**
 * Fails a Task.
 * @param timedOut true after a timeout or a missed heartbeat
 */
export function failTask(run: Run, frame: Frame, failure: StatesError, timedOut = false): void {
  const state = run.stateOf(frame);
  if (state.Type !== 'Task') return;
  if (timedOut) endCall(run, frame);
  else finishCall(run, frame);
  record(run, frame, state, timedOut ? 'TimedOut' : 'Failed', failureDetails(failure));
  failState(run, frame, failure);
}

/** Ends a call that has returned, so that its nested execution is not stopped. */
function finishCall(run: Run, frame: Frame): void {
  if (frame.call !== null) frame.call.nestedArn = null;
  endCall(run, frame);
}

export const timeoutFailure = (kind: 'timeout' | 'heartbeat'): StatesError =>
  new StatesError('States.Timeout', '', kind === 'heartbeat' ? 'States.HeartbeatTimeout' : undefined);

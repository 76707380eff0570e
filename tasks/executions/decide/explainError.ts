/** Converts an error that a state machine caught into the error and cause of the execution. Pure. */
import { detailsMark, faults, isFaultName, parentAdvice } from '#model/reports/faults.ts';
import type { Caught, Explanation } from '../../sharedTasks.ts';

/** Maximum length of a cause in characters. Longer ones are truncated. */
const longestCause = 4_000;

/**
 * Returns the error and the cause with a runbook heading. Errors that are no faults of this project get the general
 * heading.
 */
export function explain(caught: Caught): Explanation {
  const { error, cause } = findInnermostError({
    error: caught.Error || 'States.TaskFailed',
    cause: caught.Cause ?? '',
  });
  const message = extractMessage(cause);
  if (!isFaultName(error)) {
    const text = message === '' ? 'the state machine stopped and reported no cause' : message;
    // A nested execution has added its heading already.
    if (text.includes('(runbook: ')) return { error, cause: text.slice(0, longestCause) };
    return { error, cause: `${text.slice(0, longestCause)} (runbook: docs/runbook.md#unexpected-errors)` };
  }
  const heading = `docs/runbook.md#${faults[error].runbook}`;
  const text = message === '' ? faults[error].meaning : message.slice(0, longestCause);
  const hasHeading = text.includes(heading) || (error === 'AwsUnavailable' && text.includes('(runbook: '));
  return { error, cause: hasHeading ? text : `${text} (runbook: ${heading})` };
}

/**
 * Puts the reason why a release is not in the bucket before the failure of its installation. A member without a route to
 * GitHub can report only that. If the copy has failed for another reason than the release, such as an outage of S3,
 * that reason names the failure.
 */
export function addStoringFailure(failure: Explanation, notStored: Caught | undefined): Explanation {
  if (notStored === undefined || failure.error !== 'ReleaseUnavailable') return failure;
  // The other lines are advice.
  const [ofMember] = failure.cause.split('\n');
  const ofCopy = explain(notStored);
  const cause = `the release was not copied to the bucket: ${ofCopy.cause}\nA member then reported: ${ofMember}`;
  return { error: ofCopy.error === 'ReleaseNotReachable' ? failure.error : ofCopy.error, cause };
}

/**
 * Returns the error of a nested execution. It is in the description of that execution, which is the cause of the
 * state's error.
 */
function findInnermostError(caught: Explanation): Explanation {
  const nested = parseObject(caught.cause);
  if (caught.error !== 'States.TaskFailed' || typeof nested?.ExecutionArn !== 'string') return caught;
  const { Error: error, Cause: cause, Status } = nested;
  const ended = `the execution ${nested.ExecutionArn} ended with status ${Status}`;
  if (typeof error !== 'string') return { error: caught.error, cause: ended };
  const text = typeof cause === 'string' ? (cause.split(parentAdvice)[0] ?? '') : '';
  // StopExecution takes any error and cause from the operator.
  return { error, cause: Status === 'ABORTED' ? [ended, text].filter(Boolean).join(': ') : splitSummary(text).details };
}

/** Separates the summary of a halt from its details. Other causes have only details. */
export function splitSummary(cause: string): { readonly summary: string | null; readonly details: string } {
  const end = /^(Halted|Step failed)\b/.test(cause) ? cause.indexOf(detailsMark) : -1;
  if (end === -1) return { summary: null, details: cause };
  return { summary: cause.slice(0, end), details: cause.slice(end + detailsMark.length) };
}

/** Removes the inputs that continue a halted operation from its cause. The commands and the page give their own advice. */
export function withoutLockAdvice(cause: string): string {
  return cause.replace(/\. The operation lock stays held: .*$/s, '');
}

/** Returns whether an explained cause is the stop of a nested execution, at any depth. */
export function namesStop(cause: string): boolean {
  return /^the execution \S+ ended with status ABORTED/.test(splitSummary(cause).details);
}

function extractMessage(cause: string): string {
  const parsed = parseObject(cause);
  return parsed !== null && 'errorMessage' in parsed ? String(parsed.errorMessage) : cause;
}

/** Returns null if the text is not a JSON object. */
function parseObject(text: string): Readonly<Record<string, unknown>> | null {
  try {
    const parsed: unknown = JSON.parse(text);
    return typeof parsed === 'object' && parsed !== null ? (parsed as Record<string, unknown>) : null;
  } catch {
    return null;
  }
}

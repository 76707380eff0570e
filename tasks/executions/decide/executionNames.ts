/** Builds and recognizes the names of executions. Pure. */

/**
 * Returns a text that can be part of an execution's name, such as `3_6_0` for `3.6.0`. A machine that logs needs names
 * of only letters, digits, `-` and `_`: https://docs.aws.amazon.com/step-functions/latest/apireference/API_StartExecution.html
 */
export function toExecutionName(text: string): string {
  return text.replaceAll('.', '_').replaceAll(/[^\w-]/g, '');
}

/** Returns whether workflows/maintenance.ts has started the execution with this ARN. */
export const isOwnStep = (execution: string): boolean =>
  /-(RotateInstances|RollingUpgrade):maintenance-[0-9a-f-]{36}$/.test(execution);

/** The same for the execution that takes a patch back. It is no such step, so Maintenance never abandons it. */
export const isTakeBack = (execution: string): boolean =>
  /-RollingUpgrade:patch-taken-back-[0-9a-f-]{36}$/.test(execution);

/** Returns `RollingUpgrade` for the ARN of one of its executions. */
export function getMachineName(execution: string): string {
  return execution.split(':').at(-2)?.split('-').at(-1) ?? '';
}

/**
 * Returns the time by which an execution's input is judged; undefined for a step of Maintenance. The window can end
 * while such a step starts, which then ends as at any later moment.
 */
export function chooseInputTimeMs(execution: string, nowMs: number): number | undefined {
  return isOwnStep(execution) ? undefined : nowMs;
}

/**
 * Returns a text that can be part of an execution's name, such as `3_6_0` for `3.6.0`. A machine that logs needs names
 * of only letters, digits, `-` and `_`: https://docs.aws.amazon.com/step-functions/latest/apireference/API_StartExecution.html
 */
export function toExecutionName(text: string): string {
  return text.replaceAll('.', '_').replaceAll(/[^\w-]/g, '');
}

/** The codes by which programs tell findings apart. Released agents and tasks send them, so none may be renamed. */
import type { Heading } from './headings.ts';

/** Codes that share the section of another one in the runbook. */
const sharedHeadings = {
  'no-quorum': 'instance-lost',
  'stopped-by-operator': 'lock-held',
} as const satisfies Record<string, Heading>;

export type Code = Heading | keyof typeof sharedHeadings;

export function getHeading(code: Code): Heading {
  return (sharedHeadings as Readonly<Record<string, Heading>>)[code] ?? (code as Heading);
}

/** Validates commands before anything is executed. */

import * as v from 'valibot';
import { Fault } from '#model/reports/faults.ts';
import { commands } from '../protocol/commands.ts';
import { commandId, type Declaration, type FieldsOf, whole } from '../protocol/declaration.ts';
import { type CommandEnvelope, longestPayload, payloadPattern } from '../protocol.ts';

const fencingToken = whole(1, Number.MAX_SAFE_INTEGER);

const common: FieldsOf<Omit<CommandEnvelope, 'command' | 'input'>> = {
  id: commandId,
  taskToken: v.optional(
    v.pipe(v.string('text'), v.maxLength(2048, 'up to 2048 characters'), v.minLength(1, 'a task token')),
  ),
  heartbeatSeconds: v.optional(whole(1, 3_600)),
  fencingToken: v.optional(fencingToken),
};

const names = Object.keys(commands);
const envelope = v.variant(
  'command',
  Object.entries<Declaration>(commands).map(([name, { input, needsLock }]) =>
    v.strictObject({
      command: v.literal(name),
      ...common,
      ...(needsLock && { fencingToken }),
      input: v.strictObject(input),
    }),
  ),
  `${names.slice(0, -1).join(', ')} or ${names.at(-1)}`,
);

/**
 * Reads the payload of Run Command.
 * @throws Fault `InvalidInput`, naming the field and what is allowed
 */
export function parseEnvelope(payload: string): CommandEnvelope {
  if (payload.length > longestPayload || !new RegExp(payloadPattern).test(payload))
    throw new Fault('InvalidInput', `the payload is not base64 of 1 to ${longestPayload} characters`);
  const sent = json(payload);
  // valibot accepts an array as an object.
  if (isObject(sent) && Array.isArray(sent.input))
    throw new Fault('InvalidInput', 'input is a list; allowed: an object');
  const parsed = v.safeParse(envelope, sent);
  if (!parsed.success) throw refusal(parsed.issues[0]);
  return parsed.output as CommandEnvelope;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

function json(payload: string): unknown {
  try {
    return JSON.parse(Buffer.from(payload, 'base64').toString('utf8'));
  } catch (error) {
    throw new Fault('InvalidInput', `the payload is not valid JSON: ${(error as Error).message}`);
  }
}

function refusal(issue: v.BaseIssue<unknown>): Fault {
  const path = issue.path?.map(({ key }) => String(key)).join('.') || 'command';
  if (issue.type === 'strict_object' && issue.expected === 'never')
    return new Fault('InvalidInput', `the command has an unknown field ${path}`);
  if (issue.input === undefined) return new Fault('InvalidInput', `the command lacks the field ${path}`);
  const given = JSON.stringify(issue.input)?.slice(0, 100);
  const allowed = issue.type === 'strict_object' || issue.type === 'object' ? 'an object' : issue.message;
  return new Fault('InvalidInput', `${path} is ${given}; allowed: ${allowed}`);
}

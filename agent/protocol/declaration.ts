/** How a command is declared, and the fields that several commands have. Each message says what is allowed. */
import * as v from 'valibot';
import { isSupported } from '#model/versions/versions.ts';

export interface Declaration {
  /** The agent refuses any other field. docs/internals/contributing.md says how to add one. */
  readonly input: v.ObjectEntries;
  readonly result: v.GenericSchema;
  /** It changes a member or belongs to one drill, so the operation has to prove that it holds the lock. */
  readonly needsLock?: true;
  /** It changes nothing, so it does no harm if an agent with a full disk forgets it. */
  readonly onlyReads?: true;
}

export type Declarations = Readonly<Record<string, Declaration>>;

/** name -> the types of input and result */
export type TypesOf<Declared extends Declarations> = {
  [Name in keyof Declared]: {
    input: Readonly<v.InferOutput<v.StrictObjectSchema<Declared[Name]['input'], undefined>>>;
    result: v.InferOutput<Declared[Name]['result']>;
  };
};

/** Requires a schema for each field of a type that is declared elsewhere, also for the optional ones. */
export type FieldsOf<Type> = { readonly [Name in keyof Type]-?: v.GenericSchema<Type[Name]> };

/** Declares the type of a result. It is not validated, because agents of other releases return other fields. */
export function returns<Result>(): v.GenericSchema<Result> {
  return v.any();
}

export function whole(least: number, most: number): v.GenericSchema<number> {
  const allowed = `a whole number from ${least} to ${most}`;
  return v.pipe(v.number(allowed), v.integer(allowed), v.minValue(least, allowed), v.maxValue(most, allowed));
}

export function matching(pattern: RegExp, allowed: string): v.GenericSchema<string> {
  return v.pipe(v.string('text'), v.regex(pattern, allowed));
}

export const commandId = matching(/^[\w.:@/-]{1,300}$/, 'up to 300 letters, digits and . : @ / _ -');
export const memberName = matching(/^[\w.-]{1,64}$/, 'a member name: up to 64 letters, digits and . _ -');
export const release = v.pipe(v.string('X.Y.Z of a known minor'), v.check(isSupported, 'X.Y.Z of a known minor'));
export const timeoutMs = whole(1, 86_400_000);
export const boolean = v.boolean('true or false');
export const option = v.exactOptional(boolean);

/** AWS's operations as AWS publishes them: an extract of botocore, which `npm run aws-models` writes. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Member {
  readonly shape: string;
  /** Only in S3: the part of the request that has the value, and its name there. Absent: the body. */
  readonly location?: 'uri' | 'querystring' | 'header' | 'headers';
  readonly locationName?: string;
}

export interface ModelShape {
  readonly type: string;
  /** Of a number, or of the length of a string, blob, list or map. */
  readonly min?: number;
  readonly max?: number;
  readonly enum?: readonly string[];
  readonly pattern?: string;
  readonly required?: readonly string[];
  readonly members?: Readonly<Record<string, Member>>;
  /** The items of a list. */
  readonly member?: Member;
  readonly key?: Member;
  readonly value?: Member;
}

/** The names of the fields with which an operation pages. */
export interface Paging {
  readonly inputToken: string;
  readonly outputToken: string;
  readonly limit?: string;
  readonly items: string;
}

export interface ModelOperation {
  /** Name of the shape; absent if there is no input. */
  readonly input?: string;
  /** The same for the output. Absent in S3 and DynamoDB. */
  readonly output?: string;
  /** Only in S3. */
  readonly http?: { readonly method: string; readonly requestUri: string };
  /** Absent unless one token continues the list. */
  readonly paging?: Paging;
}

export interface Model {
  readonly operations: Readonly<Record<string, ModelOperation>>;
  readonly shapes: Readonly<Record<string, ModelShape>>;
}

export const modelsFile = join(import.meta.dirname, 'models.json');

let models: Readonly<Record<string, Model>> | undefined;

/** @param service as in the credential scope */
export function modelOf(service: string): Model {
  models ??= JSON.parse(readFileSync(modelsFile, 'utf8')).services;
  return models?.[service] ?? { operations: {}, shapes: {} };
}

/** A local AWS in a temporary folder, and what tests of its services share. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type LocalAws, openLocalAws } from '../../../../infra/local/aws/localAws.ts';
import type { Credentials } from '../../../../infra/local/aws/wire/callers.ts';
import { poll } from '../../../jest/poll.ts';

export interface ClientConfiguration {
  readonly endpoint: string;
  readonly region: string;
  readonly credentials: Credentials;
  readonly maxAttempts: number;
}

export class TestAws {
  /** The data folder. It may also contain files of the test. */
  folder!: string;
  localAws!: LocalAws;

  /** @param folder with the data of an earlier local AWS; by default an empty one */
  async open(folder = mkdtempSync(join(tmpdir(), 'local-aws-'))): Promise<this> {
    this.folder = folder;
    this.localAws = await openLocalAws({ folder });
    return this;
  }

  /** Closes the local AWS, runs `between`, and opens it again with the same data. */
  async restart(between: () => void | Promise<void> = () => {}): Promise<void> {
    await this.localAws.close();
    await between();
    await this.open(this.folder);
  }

  /** @param caller ARN of a role session; by default the operator */
  client(region = this.localAws.context.region, caller?: string): ClientConfiguration {
    const { endpoint, services } = this.localAws;
    const credentials = caller === undefined ? services.operator : services.callers.credentialsOf(caller);
    return { endpoint, region, credentials, maxAttempts: 1 };
  }

  async close(): Promise<void> {
    await this.localAws.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** Returns the name of the call's error, and fails if the call succeeds. */
export async function errorOf(call: Promise<unknown>): Promise<string> {
  try {
    await call;
  } catch (error) {
    return (error as Error).name;
  }
  throw new Error('the call succeeded');
}

/** Returns the pages of a list as one response. */
export async function whole<Client, Input, Page extends object>(
  paginate: (config: { client: NoInfer<Client> }, input: Input) => AsyncIterable<Page>,
  client: Client,
  input: NoInfer<Input>,
): Promise<Page> {
  const all: Record<string, unknown> = {};
  for await (const page of paginate({ client }, { ...input }))
    for (const [name, value] of Object.entries(page))
      all[name] = Array.isArray(value) ? [all[name] ?? [], value].flat() : value;
  return all as Page;
}

/** Repeats `ask` until it returns a value. Any error ends the wait. */
export function eventually<T>(ask: () => T | Promise<T>, withinMs = 30_000): Promise<NonNullable<T>> {
  const polling = { what: String(ask), limitMs: withinMs, intervalMs: 20, isFatal: () => true };
  return poll(ask as () => Promise<NonNullable<T>>, polling);
}

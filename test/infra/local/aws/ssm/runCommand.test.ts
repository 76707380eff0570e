/**
 * The parameter of the command document on its way to a shell: an accepted value is one word for the agent, and a
 * rejected one runs nothing.
 */
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { App, Stack } from 'aws-cdk-lib';
import * as fc from 'fast-check';
import { parseEnvelope } from '../../../../../agent/commands/envelope.ts';
import { createCommandDocument } from '../../../../../infra/cdk/members/commandDocument.ts';
import type { Ec2 } from '../../../../../infra/local/aws/ec2/index.ts';
import { createCommands } from '../../../../../infra/local/aws/ssm/commands.ts';
import type { CommandDocument } from '../../../../../infra/local/aws/ssm/document.ts';
import { documents } from '../../../../../infra/local/aws/wire/documents.ts';
import type { Caller, LocalContext } from '../../../../../infra/local/aws/wire/service.ts';
import { createLinks } from '../../../../../infra/local/links/index.ts';
import { partly } from '../../../../partly.ts';

const document = createCommandDocument(new Stack(new App(), 'Commands'), 'etcd').content as CommandDocument;

let folder: string;
let database: DatabaseSync;
let commands: ReturnType<typeof createCommands>;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'run-command-'));
  mkdirSync(join(folder, 'bin'));
  // Replaces the agent. Records its arguments, each with its length.
  const agent = join(folder, 'bin', 'etcd-agent');
  writeFileSync(agent, `#!/bin/sh\nfor word; do printf '%s:%s\\n' "\${#word}" "$word"; done >> called\n`);
  chmodSync(agent, 0o755);
  database = new DatabaseSync(':memory:');
  const environment = { PATH: `${join(folder, 'bin')}:/usr/bin:/bin` };
  const ec2 = partly<Ec2>({
    instances: () => [{ instanceId: 'i-1', state: 'running' }],
    machine: () => ({ root: folder, environment }),
  });
  const context = partly<LocalContext>({ database, account: '123456789012' });
  commands = createCommands(context, ec2, () => document, createLinks(context));
});
afterEach(() => {
  database.close();
  rmSync(folder, { recursive: true, force: true });
});

/** @returns the arguments of the agent, or the name of the error */
async function send(payload: readonly string[]): Promise<string> {
  rmSync(join(folder, 'called'), { force: true });
  const input = { DocumentName: 'command', InstanceIds: ['i-1'], Parameters: { payload } };
  const caller = partly<Caller>({ accessKeyId: 'AKIA1', arn: 'arn:aws:iam::123456789012:user/operator' });
  let id: string;
  try {
    const sent = (await commands.SendCommand?.(input, caller)) as { Command: { CommandId: string } };
    id = sent.Command.CommandId;
  } catch (error) {
    return (error as Error & { code?: string }).code ?? (error as Error).name;
  }
  for (;;) {
    const asked = { CommandId: id, InstanceId: 'i-1' };
    const said = (await commands.GetCommandInvocation?.(asked, caller)) as { Status: string };
    if (said.Status !== 'InProgress') break;
    await sleep(5);
  }
  return readFileSync(join(folder, 'called'), 'utf8');
}

const base64 = /^[A-Za-z0-9+/]+={0,2}$/;
const shell = fc
  .array(
    fc.constantFrom("'", '"', ';', '&', '|', '`', '$(', ')', '\n', '\\', ' ', '{{', '}}', '>ran', 'YWJj', '=', '#'),
  )
  .map((parts) => parts.join(''));
const words = fc.oneof(shell, fc.string({ unit: 'binary' }), fc.base64String({ minLength: 1 }));

test('a command that the local AWS lost when it closed is reported as AWS reports an undelivered one', () => {
  documents(database, 'ssm_invocations').put('c/i-1', { commandId: 'c', instanceId: 'i-1', status: 'InProgress' });
  const context = partly<LocalContext>({ database });
  const { GetCommandInvocation } = createCommands(context, partly<Ec2>({}), () => document, createLinks(context));
  const invocation = GetCommandInvocation?.({ CommandId: 'c', InstanceId: 'i-1' }, partly<Caller>({}));
  expect(invocation).toMatchObject({ Status: 'Failed', StatusDetails: 'Undeliverable', ResponseCode: -1 });
});

describe('the parameter of the command document', () => {
  test('reaches the agent as one word, or nothing runs', async () => {
    const property = fc.asyncProperty(words, async (payload) => {
      const came = await send([payload]);
      if (base64.test(payload)) expect(came).toBe(`7:command\n${payload.length}:${payload}\n`);
      else expect([came, existsSync(join(folder, 'called'))]).toEqual(['InvalidParameters', false]);
      expect(existsSync(join(folder, 'ran'))).toBe(false);
      // The agent checks the payload again and rejects everything that is not a command.
      expect(() => parseEnvelope(payload)).toThrow(expect.objectContaining({ name: 'InvalidInput' }));
    });
    await fc.assert(property, { numRuns: 150, plugins: [fc.interruptAfterTimeLimit(20_000)] });
  });

  test.each([[[]], [['YWJj', 'YWJj']], [['YWJj', "'; touch ran; '"]]])('accepts one value, not %j', async (values) => {
    expect(await send(values)).toBe('InvalidParameters');
    expect(existsSync(join(folder, 'called'))).toBe(false);
  });
});

import { once } from 'node:events';
import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import net, { connect, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { listenOnSocket, sendToAgent } from '../../../agent/host/socket.ts';
import { replace } from '../../fakes/builtins.ts';
import { finished, resultAfter, useTimersWithSleep } from '../../fakes/time.ts';
import { newFolder } from '../../folders.ts';

const before = process.cwd();
let folder: string;
let server: Server;
let received: string[];
beforeEach(async () => {
  received = [];
  folder = join(newFolder(), 'etcd-agent');
  mkdirSync(folder);
  chmodSync(folder, 0o755);
  server = await listenOnSocket(folder, async (line) => {
    received.push(line);
    if (line === 'fail') throw new Error('failed');
    if (line === 'hang') await new Promise(() => {});
    return `received ${line}`;
  });
});
afterEach(() => {
  server.close();
  process.chdir(before);
});

function send(bytes: string): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect(join(folder, 'agent.sock'));
    let received = '';
    socket.on('data', (chunk: Buffer) => (received += chunk));
    socket.on('error', () => undefined);
    socket.once('close', () => resolve(received));
    socket.write(bytes);
  });
}

describe('the socket of the agent', () => {
  test('is accessible only to its user, even in a folder that was open', () => {
    expect(statSync(folder).mode & 0o777).toBe(0o700);
    expect(statSync(join(folder, 'agent.sock')).mode & 0o777).toBe(0o600);
  });

  test('responds to a line with a line', async () => {
    process.chdir(before);
    expect(await sendToAgent(folder, 'who', 5_000)).toBe('received who');
  });

  test('creates its folder', async () => {
    server.close();
    server = await listenOnSocket(join(folder, 'a/b'), async () => 'new');
    expect(await sendToAgent(join(folder, 'a/b'), 'who', 5_000)).toBe('new');
  });

  test('joins a character that arrives in two parts, runs its line once, and survives a reset', async () => {
    const client = connect('agent.sock').on('error', () => undefined);
    const [accepted] = (await once(server, 'connection')) as [Socket];
    for (const part of ['hang\xc3', '\xa4\n', 'more']) accepted.push(Buffer.from(part, 'latin1'));
    accepted.emit('error', new Error('ECONNRESET'));
    expect([received, accepted.destroyed]).toEqual([['hangä'], true]);
    client.destroy();
  });

  test('responds only to the first line', async () => {
    expect(await send('one\ntwo\n')).toBe('received one\n');
    expect(received).toEqual(['one']);
  });

  test('closes the connection on a line above 64 KiB, and continues to serve', async () => {
    expect(await send(`${'A'.repeat(65_536)}\n`)).toBe('');
    expect(received).toEqual([]);
    expect(await sendToAgent(folder, 'still there', 5_000)).toBe('received still there');
  });

  test('accepts a line of 64 KiB', async () => {
    expect(await send(`${'A'.repeat(65_535)}\n`)).toHaveLength(65_545);
  });

  test('closes the connection if the command fails', async () => {
    expect(await send('fail\n')).toBe('');
  });

  test('replaces the file that a killed agent left, and the client waits for it', async () => {
    server.close();
    writeFileSync(join(folder, 'agent.sock'), '');
    process.chdir(before);
    const answer = sendToAgent(folder, 'who', 60_000);
    server = await listenOnSocket(folder, async () => 'the next agent');
    expect(await answer).toBe('the next agent');
  });
});

describe('a client', () => {
  test('gives up at its timeout if the agent does not respond', async () => {
    useTimersWithSleep();
    const failed = finished(sendToAgent(folder, 'hang', 5_000));
    await expect(failed).rejects.toThrow(`the agent does not answer on ${folder}/agent.sock: no answer in time`);
    expect(Date.now()).toBe(5_000);
  });

  test('repeats its line after a truncated answer within the same timeout, and leaves no timer', async () => {
    useTimersWithSleep();
    const answers = ['trunc', 'whole\n'];
    replace(net, 'connect', () => {
      const [socket, answer] = [new PassThrough(), answers.shift()];
      if (answer) setTimeout(() => socket.end(answer), 300);
      return socket;
    });
    const answered = sendToAgent(folder, 'who', 5_000).then((answer) => [answer, Date.now()]);
    expect([await resultAfter(1_000, answered), jest.getTimerCount()]).toEqual([['whole', 700], 0]);
    answers.push('trunc');
    const failedAt = sendToAgent(folder, 'who', 1_000).catch(() => Date.now());
    expect(await resultAfter(2_000, failedAt)).toBe(2_000);
  });

  test('retries until its timeout if the folder does not exist', async () => {
    useTimersWithSleep();
    const failedAt = sendToAgent(join(folder, 'missing'), 'who', 1_000).catch(() => Date.now());
    expect(await resultAfter(2_000, failedAt)).toBe(1_000);
  });
});

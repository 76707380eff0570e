/**
 * The Unix socket between `etcd-agent command` and the resident agent: one line in each direction. Only root may
 * connect.
 */
import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { attempts } from './poll.ts';

/** The path of a socket has at most 108 bytes, so both sides change to its folder and use the file name only. */
const name = 'agent.sock';
const longestLine = 64 * 1024;

/** Listens in the folder, and answers each line with one line. */
export function listenOnSocket(folder: string, answer: (line: string) => Promise<string>): Promise<Server> {
  mkdirSync(folder, { recursive: true });
  // Protects the folder first, since the socket gets its own mode only after it exists.
  chmodSync(folder, 0o700);
  process.chdir(folder);
  rmSync(name, { force: true });
  const server = createServer((socket) => {
    let received = '';
    socket.setEncoding('utf8');
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk: string) => {
      received += chunk;
      if (received.length > longestLine) return void socket.destroy();
      if (!received.includes('\n')) return;
      const line = received.slice(0, received.indexOf('\n'));
      received = '';
      answer(line).then(
        (reply) => socket.end(`${reply}\n`),
        () => socket.destroy(),
      );
    });
  });
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(name, () => {
      chmodSync(name, 0o600);
      resolve(server);
    });
  });
}

/** Tasks of 2.0 recognize its message. */
export class NoAnswer extends Error {}

/**
 * Sends a line and returns the response. Waits for an agent that is restarting.
 * @throws NoAnswer if no agent answers within `timeoutMs`
 */
export async function sendToAgent(folder: string, line: string, timeoutMs: number): Promise<string> {
  const deadline = performance.now() + timeoutMs;
  let reason = '';
  for await (const _ of attempts({ everyMs: 100, withinMs: timeoutMs }))
    try {
      process.chdir(folder);
      return await sendOnce(line, deadline - performance.now());
    } catch (error) {
      reason = (error as Error).message;
    }
  throw new NoAnswer(`the agent does not answer on ${folder}/${name}: ${reason}`);
}

function sendOnce(line: string, timeoutMs: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect(name);
    let received = '';
    const timer = setTimeout(() => socket.destroy(new Error('no answer in time')), Math.max(1, timeoutMs));
    socket.setEncoding('utf8');
    socket.once('connect', () => socket.write(`${line}\n`));
    socket.on('data', (chunk: string) => (received += chunk));
    socket.once('error', reject);
    socket.once('close', () => {
      clearTimeout(timer);
      if (received.endsWith('\n')) resolve(received.trimEnd());
      else reject(new Error('the connection was closed without an answer'));
    });
  });
}

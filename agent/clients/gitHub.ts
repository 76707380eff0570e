/** Downloads files from GitHub, through the proxy in `HTTPS_PROXY` unless `NO_PROXY` names the host. */
import type { AgentOptions, IncomingMessage } from 'node:http';
import { PassThrough, type Readable } from 'node:stream';
import { describeError } from '../host/errors.ts';

export interface DownloadLimits {
  /** Longest time without data. A download that makes progress may take longer. */
  readonly stalledMs: number;
  readonly deadline?: AbortSignal;
}

export interface OpenFile {
  /** Fails with `RequestFailed` if the download breaks off. */
  readonly content: Readable;
  /** Null if the server does not report it. */
  readonly bytes: number | null;
}

/** It is unknown whether the file exists. */
export class RequestFailed extends Error {
  override readonly name = 'RequestFailed';

  constructor(url: string, reason: string) {
    // The query of a redirect is a long signature.
    super(`${url.split('?')[0]}: ${reason}`);
  }
}

const mostRedirects = 5;

/**
 * Starts a download, and follows GitHub's redirects to its storage.
 * @returns null if GitHub answers that the file does not exist
 * @throws RequestFailed with the address that has failed, which can be that of the storage
 */
export async function openFile(url: string, limits: DownloadLimits): Promise<OpenFile | null> {
  let address = url;
  for (let redirects = 0; ; redirects++) {
    const response = await requestOnce(address, limits);
    const { statusCode = 0, headers } = response;
    if (statusCode === 200)
      return { content: readBody(response, address, limits), bytes: Number(headers['content-length']) || null };
    response.destroy();
    if (statusCode === 404) return null;
    if (statusCode < 300 || statusCode >= 400 || headers.location === undefined || redirects === mostRedirects)
      throw new RequestFailed(address, `HTTP ${statusCode}`);
    const next = new URL(headers.location, address);
    if (next.protocol !== 'https:')
      throw new RequestFailed(address, `it redirects to ${next.origin}, which is not HTTPS`);
    address = next.href;
  }
}

async function requestOnce(url: string, { stalledMs, deadline }: DownloadLimits): Promise<IncomingMessage> {
  // Loaded on first use: TLS costs 7 MB of resident memory.
  const { Agent, request } = await import('node:https');
  // Node's own timeout ends a silent proxy's connection, but does not fire inside its tunnel (observed with 24.21).
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<IncomingMessage>((resolve, reject) => {
      const agent = new Agent({ proxyEnv: process.env, timeout: stalledMs } as AgentOptions);
      const outgoing = request(url, { method: 'GET', agent, signal: deadline });
      timer = setTimeout(() => {
        reject(new Error(describeStall(stalledMs)));
        outgoing.destroy();
      }, stalledMs);
      outgoing.on('error', reject).once('response', resolve).end();
    });
  } catch (error) {
    const reason = describeError(error) || String((error as NodeJS.ErrnoException).code);
    // Node's message can have the URL of the proxy, with its password.
    throw new RequestFailed(url, reason.replace(/\/\/\S*@/g, '//'));
  } finally {
    clearTimeout(timer);
  }
}

function readBody(response: IncomingMessage, url: string, { stalledMs }: DownloadLimits): Readable {
  const body = new PassThrough();
  const fail = (reason: string) => body.destroy(new RequestFailed(url, reason));
  const timer = setTimeout(() => fail(describeStall(stalledMs)), stalledMs);
  response.on('data', () => timer.refresh()).on('error', ({ message }) => fail(message));
  body.once('close', () => {
    clearTimeout(timer);
    response.destroy();
  });
  return response.pipe(body);
}

const describeStall = (stalledMs: number): string => `no data for ${stalledMs / 1000} s`;

/**
 * Calls AWS with the SDK, which signs, chooses endpoints, pages, and retries with jitter. The SDK has no limit for the
 * time of a call, so each one gets a deadline here.
 */
import http from 'node:http';
import https from 'node:https';
import { Readable } from 'node:stream';
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import type { AwsClock } from './awsClock.ts';
import { failureOf, NoAnswer } from './awsErrors.ts';
import type { Metadata } from './metadata.ts';
import {
  type InputOf,
  type Lists,
  type OutputOf,
  type ServiceCommands,
  type ServiceName,
  services,
} from './services/index.ts';

export interface CallOptions {
  /** Default: the home region. */
  readonly region?: string;
  /** For all attempts together, including the body of the response. Default: 5 s. */
  readonly timeoutMs?: number;
  /** For a conditional write: a second attempt would fail its condition if only the first response was lost. */
  readonly once?: boolean;
}

export interface Calls {
  /** @throws AwsCallError with AWS's error code; NoAnswer */
  call<S extends ServiceName, Operation extends keyof ServiceCommands<S> & string>(
    service: S,
    operation: Operation,
    input: InputOf<ServiceCommands<S>[Operation]>,
    options?: CallOptions,
  ): Promise<OutputOf<ServiceCommands<S>[Operation]>>;
  /** Returns all pages of a list. Any page can be empty. Throws like `call`, for any page. */
  pages<S extends ServiceName, Operation extends keyof Lists<S> & string>(
    service: S,
    operation: Operation,
    input: InputOf<Lists<S>[Operation]>,
    options?: Pick<CallOptions, 'region'>,
  ): Promise<readonly OutputOf<Lists<S>[Operation]>[]>;
}

const callTimeoutMs = 5_000;
/** For all pages of a list together. */
export const listTimeoutMs = 60_000;
/**
 * The pauses of three attempts fit into 5 s, also after throttling. Transfers have more time, and repeating one is
 * expensive: the pauses of eight attempts outlast a network failure of about 3 s.
 */
const attemptsFor = (service: ServiceName) => (service === 's3' ? 8 : 3);
/** Until the headers of a response. A slower request has a dead connection, and is retried. */
const attemptTimeoutMs = 60_000;

/** The clients of all services have the members that this module uses. */
type Client = DynamoDBClient;
interface Loaded {
  readonly Client: new (config: object) => Client;
  readonly [command: `${string}Command`]: new (input: unknown) => never;
  readonly [paginator: `paginate${string}`]: (config: object, input: unknown, options: object) => AsyncIterator<never>;
}

/** @param endpoint one endpoint for all services; null: AWS's own */
export function createCalls(metadata: Metadata, homeRegion: string, endpoint: string | null, clock: AwsClock): Calls {
  const config = {
    // With a past expiration, the SDK asks for each request. It would compare a real one with this machine's clock.
    credentials: async () => ({ ...(await metadata.credentials()), expiration: new Date(0) }),
    ...(endpoint === null ? { ignoreConfiguredEndpointUrls: true } : { endpoint, forcePathStyle: true }),
    defaultsMode: 'standard',
    retryMode: 'standard',
    // Downloads have checksums of their own. The SDK would calculate CRCs in JavaScript, which the agent interprets.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: {
      httpAgent: new http.Agent({ keepAlive: true }),
      httpsAgent: new https.Agent({ keepAlive: true, proxyEnv: process.env }),
      // The deadlines replace it.
      socketTimeout: 0,
      throwOnRequestTimeout: true,
    },
  };
  const clients = new Map<string, Client>();

  async function load(service: ServiceName, { region = homeRegion, once }: CallOptions): Promise<[Loaded, Client]> {
    const loaded = (await services[service]()) as unknown as Loaded;
    const maxAttempts = once ? 1 : attemptsFor(service);
    const key = `${service} ${region} ${maxAttempts}`;
    const client = clients.get(key) ?? prepared(new loaded.Client({ ...config, region, maxAttempts }), clock);
    clients.set(key, client);
    // Each client corrects its clock after a rejected request. This spares the others that request.
    client.config.systemClockOffset = clock.offsetMs();
    return [loaded, client];
  }

  return {
    async call(service, operation, input, options = {}) {
      const [loaded, client] = await load(service, options);
      const Command = loaded[`${operation}Command`] as Loaded['Command'];
      const { timeoutMs = callTimeoutMs } = options;
      const requestTimeout = timeoutMs > attemptTimeoutMs ? attemptTimeoutMs : 0;
      const send = (abortSignal: AbortSignal) => client.send(new Command(input), { abortSignal, requestTimeout });
      // The key of an object in S3.
      const { Key } = input as { Key?: unknown };
      const name = `${service} ${operation}${typeof Key === 'string' ? ` ${Key}` : ''}`;
      return within(name, timeoutMs, send) as never;
    },
    async pages(service, operation, input, options = {}) {
      const [loaded, client] = await load(service, options);
      const sending = {};
      // A paginator writes its token into the input.
      const paginator = (loaded[`paginate${operation}`] as Loaded['paginate'])(
        { client },
        { ...(input as object) },
        sending,
      );
      const next = (abortSignal: AbortSignal) => {
        Object.assign(sending, { abortSignal });
        return paginator.next();
      };
      const pages: never[] = [];
      for (const untilMs = performance.now() + listTimeoutMs; performance.now() < untilMs; ) {
        const page = await within(`${service} ${operation}`, callTimeoutMs, next);
        if (page.done) return pages;
        pages.push(page.value);
      }
      throw new NoAnswer(`${service} ${operation}: the list has not ended within ${listTimeoutMs} ms`);
    },
  };
}

function prepared(client: Client, clock: AwsClock): Client {
  // These work for each request, although the agent has no logger of the SDK and is no Lambda function.
  for (const name of ['loggerMiddleware', 'recursionDetectionMiddleware']) client.middlewareStack.remove(name);
  // Passes the Date header of each response to the clock, also that of an error.
  client.middlewareStack.add(
    (next) => async (request) => {
      const result = await next(request);
      clock.update((result.response as http.IncomingMessage).headers.date);
      return result;
    },
    { step: 'deserialize', priority: 'low' },
  );
  return client;
}

/** The deadline also ends a `Body` that still streams after the result. */
function within<T>(operation: string, timeoutMs: number, send: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      // The SDK ignores the signal while it waits for credentials.
      reject(new NoAnswer(`${operation}: no answer within ${timeoutMs} ms`));
      controller.abort();
    }, timeoutMs).unref();
    send(controller.signal).then(
      (result) => {
        const { Body } = result as { Body?: unknown };
        if (Body instanceof Readable) Body.once('close', () => clearTimeout(timer));
        else clearTimeout(timer);
        resolve(result);
      },
      (error) => {
        clearTimeout(timer);
        reject(failureOf(operation, error));
      },
    );
  });
}

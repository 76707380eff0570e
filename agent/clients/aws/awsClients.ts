/** The clients of the SDK, which signs, chooses endpoints and retries errors with jitter, and their connections. */

import http from 'node:http';
import https from 'node:https';
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { rethrowAsNoCredentials } from '#model/reports/failedCalls.ts';
import type { AwsClock } from './awsClock.ts';
import type { Metadata } from './metadata.ts';
import type { ServiceName } from './services/index.ts';

/** The clients of all services have the members that the agent uses. */
export type Client = DynamoDBClient;

/** The exports of a file in `services`. */
export interface LoadedService {
  readonly Client: new (config: object) => Client;
  readonly [command: `${string}Command`]: new (input: unknown) => never;
  readonly [paginator: `paginate${string}`]: (config: object, input: unknown) => AsyncIterator<never>;
}

export interface ClientChoice {
  readonly service: ServiceName;
  readonly loaded: LoadedService;
  readonly region: string;
  /** Including the first one. */
  readonly maxAttempts: number;
}

/** Clients that share their connections. */
export interface ClientPool {
  clientFor(choice: ClientChoice): Client;
  /** Closes the idle connections, and each other one when its request has ended. No later call would use them. */
  retire(): void;
}

/** @param endpoint one endpoint for all services; null: AWS's own */
export function createClientPool(metadata: Metadata, endpoint: string | null, clock: AwsClock): ClientPool {
  const httpAgent = new http.Agent({ keepAlive: true });
  // Node has `proxyEnv` since 22.21, but the types of Node 22 lack it.
  const httpsAgent = new https.Agent({ keepAlive: true, proxyEnv: process.env } as https.AgentOptions);
  const config = {
    // With a past expiration, the SDK asks for each request. It would compare a real one with this machine's clock.
    credentials: async () => ({
      ...(await metadata.credentials().catch(rethrowAsNoCredentials)),
      expiration: new Date(0),
    }),
    ...(endpoint === null ? { ignoreConfiguredEndpointUrls: true } : { endpoint, forcePathStyle: true }),
    defaultsMode: 'standard',
    retryMode: 'standard',
    // Downloads have checksums of their own. The SDK would calculate CRCs in JavaScript, which costs the agent CPU.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    // The deadlines of the calls replace the socket's timeout.
    requestHandler: { httpAgent, httpsAgent, socketTimeout: 0, throwOnRequestTimeout: true },
  };
  const clients = new Map<string, Client>();

  return {
    clientFor({ service, loaded, region, maxAttempts }) {
      const key = `${service} ${region} ${maxAttempts}`;
      const client = clients.get(key) ?? prepareClient(new loaded.Client({ ...config, region, maxAttempts }), clock);
      clients.set(key, client);
      // Each client corrects its clock after a rejected request. This spares the others that request.
      client.config.systemClockOffset = clock.offsetMs();
      return client;
    },
    retire() {
      for (const agent of [httpAgent, httpsAgent]) agent.maxFreeSockets = 0;
      const idle = [httpAgent, httpsAgent].flatMap(({ freeSockets }) => Object.values(freeSockets).flat());
      for (const socket of idle) socket?.destroy();
    },
  };
}

function prepareClient(client: Client, clock: AwsClock): Client {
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
  // The signature needs the SHA-256 of the body, which an upload already has. Without this header, the SDK hashes again.
  client.middlewareStack.add(
    (next) => (call) => {
      const { headers } = call.request as { headers: Record<string, string> };
      const { Body, ChecksumSHA256 } = call.input as { Body?: unknown; ChecksumSHA256?: string };
      if (Body !== undefined && ChecksumSHA256 !== undefined)
        headers['x-amz-content-sha256'] = Buffer.from(ChecksumSHA256, 'base64').toString('hex');
      return next(call);
    },
    { step: 'build' },
  );
  return client;
}

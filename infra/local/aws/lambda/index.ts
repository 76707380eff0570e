/**
 * Lambda: runs the bundles of the assembly in Node processes, with Lambda's environment variables, timeouts and error
 * format.
 *
 * Not supported: asynchronous invocations, versions, layers, concurrency limits, runtimes other than Node. A function
 * that sets its storage is held to that and to its memory. Of any other one, only the heap is limited.
 */
import { randomUUID } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { isTooDeep, tooDeep } from '../../../../tasks/input/nesting.ts';
import { createdResources } from '../cloudformation/resources.ts';
import { roleNameOf, sessionArn } from '../iam/access.ts';
import { readInternetVariables } from '../internet.ts';
import type { Callers } from '../wire/callers.ts';
import { documents } from '../wire/documents.ts';
import { AwsError, type LocalContext, type Service } from '../wire/service.ts';
import { createActivity } from './activity.ts';
import { type Environment, type FunctionConfiguration, startEnvironment } from './environment.ts';

export interface InvokeResult {
  /** Parsed JSON. */
  readonly payload: unknown;
  readonly functionError?: string;
}

export interface Lambda extends Service {
  createFunction(configuration: Omit<FunctionConfiguration, 'arn'>): FunctionConfiguration;
  deleteFunction(name: string): void;
  /** Empty if the function does not exist. */
  tagsOf(name: string): Readonly<Record<string, string>>;
  /** Makes all functions inactive, as after weeks without a call. It needs `LocalContext.slow`. */
  deactivateFunctions(): void;
  /** @throws AwsError `ResourceNotFoundException`, or `CodeArtifactUserPendingException` if it is inactive */
  invoke(nameOrArn: string, event: unknown): Promise<InvokeResult>;
  /** Returns the event, as JSON, of the running invocation that sends this `X-Amzn-Trace-Id`. */
  eventOf(traceId: string): string | undefined;
  /** Returns the ids of the processes that handle a matching event (as JSON). */
  busyPids(event: RegExp): readonly number[];
  /** Holds further invocations with a matching event before the function receives it. */
  hold(event: RegExp): HeldInvocations;
  stop(): void;
}

export interface HeldInvocations {
  readonly reached: boolean;
  release(): void;
}

export interface LambdaOptions {
  readonly callers: Callers;
  readonly writeLog: (group: string, stream: string, line: string) => void;
  /** Returns true if a function's role may write to its log. Otherwise its log lines are lost, as on AWS. */
  readonly mayLog: (call: LogCall) => boolean;
  /** Called with the ARN of a function's role session. */
  readonly onColdStart: (session: string) => void;
  /** Returns the most memory that the account allows a function. */
  readonly mostMemoryMiB: () => number;
}

export interface LogCall {
  /** ARN of the function's role session. */
  readonly arn: string;
  readonly operation: 'CreateLogStream' | 'PutLogEvents';
  readonly group: string;
  readonly stream: string;
}

export const aliasType = 'AWS::Lambda::Alias';
export const permissionType = 'AWS::Lambda::Permission';

/** Idle environments are stopped after this time. */
const idleMs = 60_000;
/** Of the request and of the response (Lambda guide: Lambda quotas). */
const mostPayloadBytes = 6 * 1024 ** 2;
const responseTooLarge: InvokeResult = {
  functionError: 'Unhandled',
  payload: {
    errorType: 'Function.ResponseSizeTooLarge',
    errorMessage: 'Response payload size exceeded maximum allowed payload size.',
  },
};

export function createLambda(
  context: LocalContext,
  { callers, writeLog, mayLog, onColdStart, mostMemoryMiB }: LambdaOptions,
): Lambda {
  const functions = documents<FunctionConfiguration>(context.database, 'lambda_functions');
  const pools = new Map<string, Environment[]>();
  /** Running invocations by trace id. */
  const running = new Map<string, { readonly event: string; readonly environment: Environment }>();
  const holds = new Set<{ readonly event: RegExp; readonly released: Promise<void>; reached: boolean }>();
  /** Functions that may write to their log. */
  const mayPut = new Set<string>();
  const activity = createActivity(context.slow);
  const sweep = setInterval(() => sweepIdle(pools), 5_000).unref();

  function find(nameOrArn: string): FunctionConfiguration {
    const [, region = context.region, named, alias] =
      /^arn:aws:lambda:([\w-]+):\d+:function:([\w-]+)(?::([\w-]+))?/.exec(nameOrArn) ?? [];
    if (region !== context.region) {
      const message = `Functions from '${region}' are not reachable in this region ('${context.region}')`;
      throw new AwsError('ResourceNotFoundException', message, 404);
    }
    const name = named ?? nameOrArn;
    const found = functions.get(name);
    const arn = `arn:aws:lambda:${context.region}:${context.account}:function:${name}${alias ? `:${alias}` : ''}`;
    if (found === null || (alias !== undefined && !hasAlias(name, alias)))
      throw new AwsError('ResourceNotFoundException', `Function not found: ${arn}`, 404);
    return { ...found, arn };
  }

  function hasAlias(name: string, alias: string): boolean {
    const aliases = createdResources(context).filter(({ type }) => type === aliasType);
    return aliases.some(({ properties }) => properties.FunctionName === name && properties.Name === alias);
  }

  function environmentFor(configuration: FunctionConfiguration): Environment {
    const pool = (pools.get(configuration.name) ?? []).filter(({ alive }) => alive);
    const free = pool.find(({ busy }) => !busy);
    if (free !== undefined) return free;
    const { logGroup: group, name: stream } = configuration;
    const hasStream = mayLog({ arn: sessionOf(context, configuration), operation: 'CreateLogStream', group, stream });
    const started = startEnvironment(configuration, variablesOf(context, configuration, callers), (line) => {
      if (context.database.isOpen && hasStream && mayPut.has(configuration.name)) writeLog(group, stream, line);
    });
    pools.set(configuration.name, [...pool, started]);
    return started;
  }

  async function invoke(nameOrArn: string, event: unknown): Promise<InvokeResult> {
    const configuration = find(nameOrArn);
    if (activity.noteInvocation(configuration.name)) onColdStart(sessionOf(context, configuration));
    const { logGroup: group, name: stream } = configuration;
    const log = { arn: sessionOf(context, configuration), operation: 'PutLogEvents', group, stream } as const;
    // Checked for every invocation, because Lambda itself logs lines even if the function logs none.
    if (mayLog(log)) mayPut.add(configuration.name);
    else mayPut.delete(configuration.name);
    const json = JSON.stringify(event);
    if (Buffer.byteLength(json) > mostPayloadBytes)
      throw new AwsError('RequestTooLargeException', `Request must be smaller than ${mostPayloadBytes} bytes`, 413);
    const matchingHolds = [...holds].filter((hold) => hold.event.test(json));
    for (const hold of matchingHolds) hold.reached = true;
    const released = Promise.all(matchingHolds.map((hold) => hold.released)).then(() => undefined);
    const traceId = `Root=1-${randomUUID()}`;
    const environment = environmentFor(configuration);
    running.set(traceId, { event: json, environment });
    const { payload, functionError } = await environment
      .invoke(event, configuration.arn, traceId, released)
      .finally(() => running.delete(traceId));
    if (Buffer.byteLength(payload) > mostPayloadBytes) return responseTooLarge;
    return { payload: JSON.parse(payload), ...(functionError !== undefined && { functionError }) };
  }

  return {
    name: 'lambda',
    invoke,
    tagsOf: (name) => functions.get(name)?.tags ?? {},
    createFunction(given) {
      const arn = `arn:aws:lambda:${context.region}:${context.account}:function:${given.name}`;
      const configuration = { ...given, arn };
      functions.put(given.name, configuration);
      closeAll(pools, given.name);
      activity.noteDeployment(given.name);
      return configuration;
    },
    deactivateFunctions() {
      for (const { name } of functions.all()) activity.deactivate(name);
    },
    deleteFunction(name) {
      functions.delete(name);
      closeAll(pools, name);
    },
    eventOf: (traceId) => running.get(traceId)?.event,
    busyPids: (event) =>
      [...running.values()]
        .filter((one) => event.test(one.event) && one.environment.alive)
        .flatMap(({ environment: { pid } }) => (pid === undefined ? [] : [pid])),
    hold(event) {
      const { promise: released, resolve: release } = Promise.withResolvers<void>();
      const hold = { event, released, reached: false };
      holds.add(hold);
      return {
        get reached() {
          return hold.reached;
        },
        release() {
          holds.delete(hold);
          release();
        },
      };
    },
    stop() {
      clearInterval(sweep);
      for (const name of pools.keys()) closeAll(pools, name);
    },
    operations: {
      /** Changes only the memory. */
      UpdateFunctionConfiguration({ FunctionName, MemorySize }: { FunctionName: string; MemorySize?: number }) {
        const before = find(FunctionName);
        const memoryMiB = MemorySize ?? before.memoryMiB;
        refuseMemoryAbove(mostMemoryMiB(), memoryMiB);
        functions.put(before.name, { ...before, memoryMiB });
        return { FunctionName: before.name, MemorySize: memoryMiB };
      },
      async Invoke({ FunctionName, Payload }: { FunctionName: string; Payload?: Uint8Array }) {
        const event = Payload === undefined ? {} : JSON.parse(Buffer.from(Payload).toString('utf8'));
        if (isTooDeep(event)) throw new AwsError('InvalidRequestContentException', `The payload ${tooDeep}`);
        const { payload, functionError } = await invoke(FunctionName, event);
        return { StatusCode: 200, Payload: Buffer.from(JSON.stringify(payload)), FunctionError: functionError };
      },
    },
  };
}

/** The error is as reported from AWS: ubc-cirrus-lab/parrotfish, issue 38. */
export function refuseMemoryAbove(mostMiB: number, memoryMiB: number): void {
  const message = `'MemorySize' value failed to satisfy constraint: Member must have value less than or equal to ${mostMiB}`;
  if (memoryMiB > mostMiB) throw new AwsError('ValidationException', message);
}

/** Returns the session name that Lambda uses for a function's role. */
function sessionOf({ account }: LocalContext, { roleArn, name }: FunctionConfiguration): string {
  return sessionArn(account, roleNameOf(roleArn), name);
}

function variablesOf(
  context: LocalContext,
  configuration: FunctionConfiguration,
  callers: Callers,
): Record<string, string> {
  const credentials = callers.credentialsOf(sessionOf(context, configuration));
  return {
    PATH: process.env.PATH ?? '/usr/bin:/bin',
    ...readInternetVariables(),
    TZ: ':UTC',
    LANG: 'en_US.UTF-8',
    // Each environment has its own, which it deletes at its end.
    TMPDIR: mkdtempSync(join(context.folder, 'lambda-')),
    // Saves a third of the CPU time of a cold start. By default it would be in TMPDIR, and be deleted unread.
    NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? join(context.folder, 'compiled'),
    AWS_LAMBDA_FUNCTION_NAME: configuration.name,
    AWS_LAMBDA_FUNCTION_VERSION: '$LATEST',
    AWS_LAMBDA_FUNCTION_MEMORY_SIZE: String(configuration.memoryMiB),
    AWS_LAMBDA_LOG_GROUP_NAME: configuration.logGroup,
    AWS_LAMBDA_LOG_STREAM_NAME: configuration.name,
    AWS_EXECUTION_ENV: `AWS_Lambda_${configuration.runtime}`,
    AWS_REGION: context.region,
    AWS_DEFAULT_REGION: context.region,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    AWS_SESSION_TOKEN: credentials.sessionToken ?? '',
    AWS_ENDPOINT_URL: context.endpoint,
    LAMBDA_TASK_ROOT: configuration.code,
    _HANDLER: configuration.handler,
    ...configuration.variables,
    // Tests that throttle many requests cannot wait for all of the SDK's attempts.
    ...(process.env.AWS_MAX_ATTEMPTS && { AWS_MAX_ATTEMPTS: process.env.AWS_MAX_ATTEMPTS }),
  };
}

function closeAll(pools: Map<string, Environment[]>, name: string): void {
  for (const environment of pools.get(name) ?? []) environment.close();
  pools.delete(name);
}

function sweepIdle(pools: Map<string, Environment[]>): void {
  for (const [name, pool] of pools) {
    const kept = pool.filter((environment) => {
      const stale = !environment.busy && Date.now() - environment.idleSinceMs > idleMs;
      if (stale) environment.close();
      return environment.alive && !stale;
    });
    pools.set(name, kept);
  }
}

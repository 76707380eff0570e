/** The interface of a service: its operations use the types of the AWS SDK. */
import type { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { DatabaseSync } from 'node:sqlite';
import type { SlowTimes } from '../slowTimes.ts';

/** The caller of a request, identified by the access key id. Only STS verifies signatures. */
export interface Caller {
  readonly accessKeyId: string;
  /** ARN of the principal: the operator, or the role session of a function or an instance. */
  readonly arn: string;
}

/** One operation, with the input and output types of the SDK client (dates as `Date`, blobs as `Uint8Array`). */
// biome-ignore lint/suspicious/noExplicitAny: the wire validates the input against the SDK's schema before it gets here
export type Operation = (input: any, caller: Caller) => Promise<unknown> | unknown;

/** @throws AwsError in the service's format if access is denied */
export type Authorize = (caller: Pick<Caller, 'arn'>, service: string, operation: string, input: unknown) => void;

export interface Service {
  /**
   * As in the credential scope of a signature: `ec2`, `autoscaling`, `ssm`, `states`, `kms`, `lambda`, `s3`,
   * `dynamodb`, `logs`, `sts`.
   */
  readonly name: string;
  /** By API name, e.g. `DescribeInstances`. For other names the response is AWS's error for an unknown operation. */
  readonly operations: Readonly<Record<string, Operation>>;
  /** @throws AwsError if the signature is invalid. If absent, the access key id is sufficient. */
  readonly verify?: (request: IncomingMessage, body: Buffer, caller: Caller) => void;
  /** Only for the Query protocol. If absent, an empty list in a request counts as no list. */
  readonly readsEmptyLists?: true;
}

/** An AWS error; `code` is the name of the exception in the response. */
export class AwsError extends Error {
  override readonly name = 'AwsError';
  readonly code: string;
  readonly statusCode: number;

  constructor(code: string, message: string, statusCode = 400) {
    super(message);
    this.code = code;
    this.statusCode = statusCode;
  }
}

/** See strict/checks.ts. */
export interface Checks {
  /** @throws AwsError if the input violates the API model */
  request(service: string, operation: string, input: unknown): void;
  /** Records a response that AWS cannot send. Does not throw: the operation has had its effect. */
  response(service: string, operation: string, output: unknown): void;
  /** @throws AwsError if the path, the query or the headers violate the API model */
  s3Request(request: IncomingMessage): void;
  /** Records a request that could not be decoded. */
  unreadable(service: string, error: Error): void;
  /** Does not throw: CloudWatch Logs stores an invalid line, and drops its metrics. */
  logLine(group: string, line: string): void;
}

/** The context of a service: data of its region. Global services use the home region's. */
export interface LocalContext {
  /** The data folder; for regions other than the home region, its subfolder `regions/REGION`. */
  readonly folder: string;
  /** The region's SQLite file. Each service creates its own tables, with its name as a prefix. */
  readonly database: DatabaseSync;
  readonly region: string;
  readonly account: string;
  /**
   * First three octets of the region's loopback addresses, e.g. `127.20.1`. Instances use `.10` to `.250`; the AWS
   * endpoint uses `.1` in the home region.
   */
  readonly network: string;
  /** `http://127.20.1.1:4566`, the same in all regions. */
  readonly endpoint: string;
  /** Writes one line to the log of the local AWS. */
  readonly log: (line: string) => void;
  /**
   * Emits `change` with `{ topic: 'executions' | 'instances' | 'links', id: string }` when the page should update, and
   * `securityGroup` when a security group has been created or changed.
   */
  readonly events: EventEmitter;
  /** Mean milliseconds until the DNS servers have a change of Route 53. Absent or 0: at once, and without a negative cache. */
  readonly dnsDelayMs?: number;
  /** Absent: permissions, functions and instances are ready at once. */
  readonly slow?: SlowTimes | undefined;
  /** The memory by which the agent of each instance calculates. Absent: that of this machine. */
  readonly memoryMiB?: number | undefined;
  /** Path of the Node that runs the agents. Absent: that of this process. */
  readonly instanceNode?: string | undefined;
  /** Only in tests: checks requests, responses and metric lines against what AWS publishes. */
  readonly checks?: Checks;
  /** Only in tests: every list has a short or empty first page. */
  readonly smallPages?: boolean;
}

/** A service whose requests are not decoded by schema: S3 (bodies of any size) and DynamoDB (forwarded to dynalite). */
export interface RawService {
  readonly name: string;
  /** @param region in the signature of the request */
  handle(request: IncomingMessage, response: ServerResponse, caller: Caller, region: string): Promise<void>;
}

/** Sends signed requests to AWS with aws4 and node:http: an SDK client costs 8 to 40 MB in the resident process. */
import aws4 from 'aws4';
import { type IdentityProof, identityRequest, proofIn } from '#etcd/callerIdentity.ts';
import { endpointOf, route53Endpoint } from '#etcd/endpoints.ts';
import { exchange, type HttpAnswer, type HttpRequest } from '../http.ts';
import { createAwsClock } from './awsClock.ts';
import { jsonError, xmlError } from './awsErrors.ts';
import { createObjects, type Objects } from './awsObjects.ts';
import type { Unsigned } from './awsRequest.ts';
import { type UploadSettings, uploadSettings } from './awsUploads.ts';
import type { Metadata } from './metadata.ts';
import { parseXml, type XmlValue } from './xml.ts';

export interface Aws extends Objects {
  /** Calls a JSON service. @throws AwsCallError with AWS's error code */
  call(
    service: keyof typeof jsonVersions,
    target: string,
    input: object,
    timeoutMs?: number,
  ): Promise<Record<string, unknown>>;
  /**
   * Calls a Query service in a region.
   * @param input the form's fields, such as `{ 'Filter.1.Name': 'tag:a' }`
   * @returns the content of the response's root element
   * @throws AwsCallError with AWS's error code
   */
  query(
    service: keyof typeof apiVersions,
    region: string,
    action: string,
    input: Readonly<Record<string, string>>,
  ): Promise<XmlValue>;
  /**
   * Calls Route 53, which is a global service.
   * @param path below `/2013-04-01/`
   * @param body XML
   * @throws AwsCallError with AWS's error code
   */
  route53(method: 'GET' | 'POST', path: string, body?: string): Promise<XmlValue>;
  /**
   * Invokes a Lambda function and returns its result.
   * @throws AwsCallError with AWS's error code, or the function's error type
   */
  invoke(functionArn: string, payload: object, timeoutMs: number): Promise<Record<string, unknown>>;
  /**
   * Signs an STS request that proves this instance's identity to the certificate signer. @param keysHash as
   * `identityRequest`
   */
  proveIdentity(keysHash: string): Promise<IdentityProof>;
  /** Epoch milliseconds of AWS's clock, for time stamps that other instances or the control plane compare. */
  nowMs(): number;
}

/** `Version` of each Query API. */
const apiVersions = {
  ec2: '2016-11-15',
  autoscaling: '2011-01-01',
  cloudformation: '2010-05-15',
  elasticloadbalancing: '2015-12-01',
} as const;
/** Version of each JSON service's protocol. */
const jsonVersions = { dynamodb: '1.0', states: '1.0', logs: '1.1', secretsmanager: '1.1' } as const;
const callTimeoutMs = 5_000;
/** Content of objects is not hashed for the signature: TLS and its checksum protect it. */
const unsigned = { 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD' } as const;

/**
 * @param region home region: the cluster record, the bucket, the state machines and the signer are there
 * @param endpoint one endpoint for all services; null: AWS's own
 */
export function createAws(
  metadata: Metadata,
  region: string,
  endpoint: string | null,
  uploads: UploadSettings = uploadSettings,
): Aws {
  const clock = createAwsClock();
  const baseOf = (service: string, of: string) => endpoint ?? endpointOf(service, of);

  /** Virtual-hosted style for AWS, path style for a custom endpoint. */
  const placeOf = (bucket: string, key: string) =>
    endpoint === null
      ? { base: endpointOf(`${bucket}.s3`, region), path: `/${key}` }
      : { base: endpoint, path: `/${bucket}/${key}` };

  async function signed({
    base,
    path,
    method,
    headers,
    body,
    ...rest
  }: Unsigned): Promise<Omit<HttpRequest, 'timeoutMs'>> {
    const { host } = new URL(base);
    const request = {
      region,
      ...rest,
      ...(typeof body === 'string' && { body }),
      host,
      path,
      method,
      headers: { ...headers, ...(typeof body === 'object' && unsigned), host, 'X-Amz-Date': basicIso(clock.nowMs()) },
    };
    const result = aws4.sign(request, await metadata.credentials());
    return {
      url: `${base}${path}`,
      method,
      headers: result.headers as Record<string, string>,
      ...(body !== undefined && { body }),
    };
  }

  /** Retries once if the request was rejected and the response shows that its time stamp was wrong. */
  async function exchangeSigned(operation: string | null, request: Unsigned, timeoutMs: number): Promise<HttpAnswer> {
    const answer = await answered(operation, signed(request), timeoutMs);
    const again = clock.update(answer.headers.date) && answer.status >= 400;
    return again ? answered(operation, signed(request), timeoutMs) : answer;
  }

  async function exchangeXml(operation: string | null, request: Unsigned): Promise<XmlValue> {
    const { status, body } = await exchangeSigned(operation, request, callTimeoutMs);
    if (status >= 200 && status < 300) return parseXml(body);
    throw xmlError(operation, status, body);
  }

  return {
    nowMs: clock.nowMs,
    async call(service, target, input, timeoutMs = callTimeoutMs) {
      const base = baseOf(service, region);
      const headers = { 'content-type': `application/x-amz-json-${jsonVersions[service]}`, 'x-amz-target': target };
      const request = { service, base, path: '/', method: 'POST', headers, body: JSON.stringify(input) };
      const operation = `${service} ${target.split('.').at(-1)}`;
      const answer = await exchangeSigned(operation, request, timeoutMs);
      if (answer.status === 200) return resultOf(operation, answer);
      throw jsonError(operation, answer);
    },
    query(service, region, action, input) {
      const base = baseOf(service, region);
      const headers = { 'content-type': 'application/x-www-form-urlencoded; charset=utf-8' };
      const form = new URLSearchParams({ Action: action, Version: apiVersions[service], ...input });
      return exchangeXml(`${service} ${action}`, {
        service,
        region,
        base,
        path: '/',
        method: 'POST',
        headers,
        body: form.toString(),
      });
    },
    route53(method, path, body) {
      const at = route53Endpoint(region);
      return exchangeXml(null, {
        service: 'route53',
        region: at.region,
        base: endpoint ?? at.base,
        path: `/2013-04-01/${path}`,
        method,
        headers: body === undefined ? {} : { 'content-type': 'text/xml' },
        ...(body !== undefined && { body }),
      });
    },
    async invoke(functionArn, payload, timeoutMs) {
      const [, , , functionRegion = '', , , name = ''] = functionArn.split(':');
      const request = {
        service: 'lambda',
        region: functionRegion,
        base: baseOf('lambda', functionRegion),
        path: `/2015-03-31/functions/${name}/invocations`,
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(payload),
      };
      const operation = `lambda Invoke ${name}`;
      const answer = await exchangeSigned(operation, request, timeoutMs);
      if (answer.status === 200 && answer.headers['x-amz-function-error'] === undefined)
        return resultOf(operation, answer);
      throw jsonError(operation, answer);
    },
    async proveIdentity(keysHash) {
      const { headers = {} } = await signed({ ...identityRequest(keysHash), base: baseOf('sts', region) });
      return proofIn(headers);
    },
    ...createObjects({ signed, exchangeSigned, clock, placeOf }, uploads),
  };
}

/** `20260131T235959Z`, the format of Signature Version 4. */
function basicIso(atMs: number): string {
  return new Date(atMs).toISOString().replace(/[:-]|\.\d{3}/g, '');
}

/** Adds the operation's name to errors without a response. */
async function answered(
  operation: string | null,
  request: Promise<Omit<HttpRequest, 'timeoutMs'>>,
  timeoutMs: number,
): Promise<HttpAnswer> {
  try {
    return await exchange({ ...(await request), timeoutMs });
  } catch (error) {
    throw operation === null ? error : new Error(`${operation}: ${(error as Error).message}`, { cause: error });
  }
}

/** @throws Error for a damaged response, which must not look like one without an item */
function resultOf(operation: string, { body }: HttpAnswer): Record<string, unknown> {
  try {
    return body === '' ? {} : JSON.parse(body);
  } catch {
    // The parser's message quotes the body, which can be a secret.
    throw new Error(`${operation}: the response is not JSON`);
  }
}

/** Responses of the instance metadata service, also invalid ones: the agent rejects them and logs no secret. */
import { writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { createMetadata } from '../../../../agent/clients/aws/metadata.ts';
import { newFolder } from '../../../folders.ts';

const good: Readonly<Record<string, string>> = {
  'instance-id': 'i-0123456789abcdef0',
  'local-ipv4': '10.42.3.7',
  'placement/availability-zone': 'us-gov-west-1a',
  'placement/region': 'us-gov-west-1',
  'iam/security-credentials/': 'etcd-etcd-MemberRole0A1B',
  'iam/security-credentials/etcd-etcd-MemberRole0A1B': JSON.stringify({
    AccessKeyId: 'ASIAEXAMPLE',
    SecretAccessKey: 'kept/secret+',
    Token: 'session==',
  }),
};
const place = {
  cluster: 'etcd',
  table: 'etcd-etcd-Record0A1B2C',
  bucket: 'etcd-etcd-bucket-0a1b2c',
  signerArn: 'arn:aws-us-gov:lambda:us-gov-west-1:123456789012:function:etcd-signer',
  homeRegion: 'us-gov-west-1',
};
let answers: Readonly<Record<string, string>> = good;
let token = 'token==';
let status = 200;
/** How many of the next requests lose their connection. */
let silences = 0;
let server: Server;
const folder = newFolder();
const clusterFile = join(folder, 'cluster.json');
const metadata = () => createMetadata(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, clusterFile);

beforeAll(async () => {
  server = createServer((request, response) => {
    if (silences-- > 0) return void request.socket.destroy();
    const path = (request.url ?? '').replace('/latest/meta-data/', '');
    const body = request.method === 'PUT' ? token : answers[path];
    response.writeHead(body === undefined ? 404 : status).end(body);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterAll(async () => {
  await new Promise((resolve) => server.close(resolve).closeAllConnections());
});

/** @param changes paths of metadata, and fields of the cluster's file */
function answering(changes: Readonly<Record<string, string>>): void {
  answers = { ...good, ...changes };
  const fields = Object.keys(place).filter((field) => Object.hasOwn(changes, field));
  writeFileSync(
    clusterFile,
    JSON.stringify({ ...place, ...Object.fromEntries(fields.map((field) => [field, changes[field]])) }),
  );
  token = 'token==';
  status = 200;
}

const identityPaths = [...Object.keys(good).filter((path) => !path.startsWith('iam/')), ...Object.keys(place)];
const anything = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 300 }),
  fc.constantFrom('', ' ', '../../..', 'etcd --force-new-cluster', 'etcd\nExecStartPre=/bin/sh', '$(reboot)', 'a.b/c'),
);
const bounded = { numRuns: 200, interruptAfterTimeLimit: 10_000 };

describe('instance metadata', () => {
  test('returns the identity and the credentials of the instance', async () => {
    answering({});
    const at = { address: '10.42.3.7', zone: 'us-gov-west-1a', region: 'us-gov-west-1' };
    expect(await metadata().identity()).toEqual({ ...place, ...at, instanceId: good['instance-id'] });
    const credentials = { accessKeyId: 'ASIAEXAMPLE', secretAccessKey: 'kept/secret+', sessionToken: 'session==' };
    expect(await metadata().credentials()).toEqual(credentials);
  });

  test('is requested three times before the call fails', async () => {
    answering({});
    silences = 2;
    expect(await metadata().credentials()).toMatchObject({ accessKeyId: 'ASIAEXAMPLE' });
    silences = 3;
    await expect(metadata().credentials()).rejects.toThrow('/latest/api/token');
  });

  test.each<[string, string, string]>([
    ['instance-id', 'i-1 --force-new-cluster', 'instanceId; allowed: i- and'],
    ['local-ipv4', '0.0.0.0/0', 'address; allowed: an IPv4 address'],
    ['placement/region', 'eu-west-1.evil.example/', 'region; allowed: a region'],
    ['cluster', 'Etcd', 'cluster; allowed: a lower-case letter'],
    ['bucket', 'a/../b', 'bucket; allowed: the name of an S3 bucket'],
    ['table', 'a b c', 'table; allowed: the name of a DynamoDB table'],
    ['signerArn', 'https://signer.example/', 'signerArn; allowed: the ARN of a function'],
    // The file lacks the field.
    ['table', undefined as never, 'has "undefined" as table'],
    ['homeRegion', 'home', 'homeRegion; allowed: a region such as eu-west-1'],
  ])('with the %s %j is rejected', async (path, value, message) => {
    answering({ [path]: value });
    await expect(metadata().identity()).rejects.toThrow(message);
  });

  test('with a random identity is valid or rejected', async () => {
    const property = fc.asyncProperty(fc.constantFrom(...identityPaths), anything, async (path, value) => {
      answering({ [path]: value });
      const read = await metadata()
        .identity()
        .catch((error: unknown) => error);
      if (read instanceof Error) expect(read.message).toMatch(/^this instance has .* as \w+; allowed: /s);
      else expect(JSON.stringify(read)).toMatch(/^[ -~]*$/);
    });
    await fc.assert(property, bounded);
  });

  test('with random credentials returns them, or an error without a secret', async () => {
    const role = 'iam/security-credentials/';
    const documents = fc.oneof(
      anything,
      fc.json(),
      fc
        .record({ AccessKeyId: fc.jsonValue(), SecretAccessKey: fc.constant('kept/secret+'), Token: fc.jsonValue() })
        .map((fields) => JSON.stringify(fields)),
      fc.nat({ max: 80 }).map((length) => (good[`${role}${good[role]}`] ?? '').slice(0, length)),
    );
    const property = fc.asyncProperty(fc.option(anything), documents, async (name, document) => {
      answering({ [role]: name ?? good[role] ?? '', [`${role}${good[role]}`]: document });
      const read = await metadata()
        .credentials()
        .catch((error: unknown) => error);
      if (read instanceof Error) {
        expect(read.message).toMatch(/^instance metadata (has|returned) /);
        expect(read.message).not.toContain('secret');
      } else expect(Object.values(read as object).every((text) => /^[!-~]+$/.test(text))).toBe(true);
    });
    await fc.assert(property, bounded);
  });

  test('with an invalid token or status returns an error', async () => {
    const property = fc.asyncProperty(anything, fc.constantFrom(200, 204, 400, 403, 500), async (given, code) => {
      answering({});
      token = given;
      status = code;
      if (code === 200 && /^[!-~]+$/.test(given)) return;
      const error = await metadata()
        .credentials()
        .catch((caught: unknown) => caught);
      expect(error).toMatchObject({
        message: expect.stringMatching(/^instance metadata (returned an invalid|rejected the) token/),
      });
    });
    await fc.assert(property, bounded);
  });
});

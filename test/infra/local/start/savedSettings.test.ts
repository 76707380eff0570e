import { once } from 'node:events';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { defaultEtcdVersion } from '../../../../infra/cdk/settings/settingsSchema.ts';
import { describeEndpoints, writeEndpoints } from '../../../../infra/local/start/endpoints.ts';
import { parseStartOptions } from '../../../../infra/local/start/options.ts';
import { onFreePort } from '../../../../infra/local/start/port.ts';
import { chooseCluster, saveCluster } from '../../../../infra/local/start/savedSettings.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'start-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));
/** Chooses and saves a cluster, as a start does once the release is available. */
const choose = (...args: string[]) => {
  const chosen = chooseCluster(folder, parseStartOptions(args));
  saveCluster(folder, chosen);
  return chosen;
};

describe('the cluster of a data folder', () => {
  test('has the options of the first start', () => {
    const chosen = { members: 5, etcd: '3.4.15', tls: false };
    expect(choose('--members', '5', '--etcd', '3.4.15', '--no-tls')).toEqual(chosen);
    expect(choose()).toEqual(chosen);
    expect(choose('--members', '5')).toEqual(chosen);
  });

  test('can get another generation of its CA key, and keeps it', () => {
    const cluster = { members: 3, etcd: defaultEtcdVersion, tls: true };
    expect(choose('--tls')).toEqual(cluster);
    expect(choose('--authority-generation', '2')).toEqual({ ...cluster, authorityGeneration: 2 });
    expect(choose()).toEqual({ ...cluster, authorityGeneration: 2 });
  });

  test('is not saved by a start that failed before the cluster existed', () => {
    chooseCluster(folder, parseStartOptions(['--etcd', '3.5.999']));
    expect(choose('--etcd', '3.4.15')).toEqual({ members: 3, etcd: '3.4.15', tls: true });
  });

  test('that cannot be read is rejected with a solution', () => {
    writeFileSync(join(folder, 'cluster.json'), '{"members":');
    expect(() => choose()).toThrow(expect.objectContaining({ name: 'InvalidInput' }));
    expect(() => choose()).toThrow('add --fresh to delete the cluster and create a new one');
  });

  test(`has three members of etcd ${defaultEtcdVersion} and TLS by default`, () => {
    expect(choose()).toEqual({ members: 3, etcd: defaultEtcdVersion, tls: true });
  });

  test('with a release that does not support TLS has none, or is rejected', () => {
    expect(() => choose('--etcd', '2.0.0')).toThrow(
      "--etcd is '2.0.0', which does not support TLS; allowed: 2.0.5 and later, or 2.0.0 with --no-tls",
    );
    expect(readdirSync(folder)).toEqual([]);
    expect(choose('--etcd', '2.0.0', '--no-tls')).toEqual({ members: 3, etcd: '2.0.0', tls: false });
    expect(choose()).toEqual({ members: 3, etcd: '2.0.0', tls: false });
  });

  test('without a saved value for TLS was created without TLS', () => {
    writeFileSync(join(folder, 'cluster.json'), '{"members":3,"etcd":"3.5.36"}');
    expect(choose()).toEqual({ members: 3, etcd: '3.5.36', tls: false });
    expect(() => choose('--tls')).toThrow(/was created without TLS.*omit the option.* migrate tls --data .* --to tls$/);
  });

  test.each([
    [['--no-tls'], `--no-tls was given, but the cluster in`],
    [['--members', '1'], '--members is 1, but the cluster in'],
    [['--members', '1+1+1'], '--members is 1+1+1, but the cluster in'],
    [['--regions', '3'], '--regions is 3, but the cluster in'],
    [['--etcd', '3.7.4'], '--etcd is 3.7.4, but the cluster in'],
  ])('is not changed by %j', (args, message) => {
    choose();
    expect(() => choose(...args)).toThrow(message);
    expect(() => choose(...args)).toThrow('and create a new one');
    expect(choose()).toEqual({ members: 3, etcd: defaultEtcdVersion, tls: true });
  });
});

const endpoints = {
  page: 'http://127.0.0.1:8080/',
  awsEndpoint: 'http://127.1.2.1:4566',
  region: 'eu-west-1',
  credentials: { accessKeyId: 'ASIA1', secretAccessKey: 'secret' },
  stateMachineArn: 'arn:aws:states:eu-west-1:123456789012:stateMachine:ClusterBootstrap',
  localEndpoints: ['http://127.0.0.1:20001', 'http://127.0.0.1:20002'],
  members: [{ name: 'i-1', clientUrl: 'http://127.1.2.10:2379' }],
  outputs: { ClusterName: 'etcd' },
  dns: { address: '127.1.2.2', port: 53, domain: 'etcd.etcd.internal' },
};

describe('the endpoints', () => {
  test('are saved for other tools', () => {
    const file = writeEndpoints(folder, endpoints);
    expect(readdirSync(folder)).toEqual(['endpoints.json']);
    expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual(endpoints);
  });

  test('can only be read by the owner, also if an older file was readable', () => {
    const file = join(folder, 'endpoints.json');
    writeFileSync(file, '{}');
    chmodSync(file, 0o644);
    writeEndpoints(folder, endpoints);
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  test('are printed with commands for a shell', () => {
    const text = describeEndpoints(endpoints, '/d/endpoints.json');
    expect(text).toContain('page      http://127.0.0.1:8080/');
    expect(text).toContain('export ETCDCTL_ENDPOINTS=http://127.0.0.1:20001,http://127.0.0.1:20002\n');
    expect(text).toContain('export AWS_ENDPOINT_URL=http://127.1.2.1:4566 AWS_REGION=eu-west-1');
    expect(text).toContain('dig @127.1.2.2 +short SRV _etcd-client._tcp.etcd.etcd.internal');
    expect(text).not.toContain('--cert');
    const elsewhere = { ...endpoints, dns: { ...endpoints.dns, port: 5353 } };
    expect(describeEndpoints(elsewhere, '')).toContain('dig @127.1.2.2 -p 5353 +short SRV');
  });
});

describe('the endpoints with TLS', () => {
  const localEndpoints = ['https://127.0.0.1:20001', 'https://127.0.0.1:20002'];
  const operator = { key: '/my data/operator.key', certificate: '/d/operator.crt', authorities: '/d/ca.crt' };

  test('are printed with the operator’s certificate', () => {
    const text = describeEndpoints({ ...endpoints, localEndpoints, operator }, '/d/endpoints.json');
    expect(text).toContain(
      "  export ETCDCTL_CACERT=/d/ca.crt ETCDCTL_CERT=/d/operator.crt ETCDCTL_KEY='/my data/operator.key'\n",
    );
    expect(text).toContain(
      "  curl --cacert /d/ca.crt --cert /d/operator.crt --key '/my data/operator.key' https://127.0.0.1:20001/version\n",
    );
    expect(text).toContain('+short SRV _etcd-client-ssl._tcp.etcd.etcd.internal');
  });
});

test('of two that start at the same moment, one gets the preferred port and the other a free one', async () => {
  async function listen(port: number) {
    const server = createServer();
    await once(server.listen(port, ownAddress(1)), 'listening');
    onTestFinished(() => void server.close());
    return (server.address() as AddressInfo).port;
  }
  const ports = await Promise.all([onFreePort(8080, listen), onFreePort(8080, listen)]);
  expect(ports.map((port) => port === 8080).sort()).toEqual([false, true]);
});

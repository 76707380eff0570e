import { totalmem } from 'node:os';
import { expect, test } from '@jest/globals';
import { agentEnvironment } from '../../../agent/host/layout.ts';

test.each([
  ['ETCD_AGENT_ROOT', '/r', 'root', '/', '/r'],
  ['ETCD_AGENT_SUPERVISOR', 'child', 'supervisor', 'systemd', 'child'],
  ['ETCD_AGENT_STATUS_ADDRESS', '127.1.2.3', 'statusAddress', '127.0.0.1', '127.1.2.3'],
  ['ETCD_AGENT_LISTEN_ADDRESS', '10.0.0.1', 'listenAddress', null, '10.0.0.1'],
  ['AWS_ENDPOINT_URL', 'http://a', 'awsEndpoint', null, 'http://a'],
  ['AWS_EC2_METADATA_SERVICE_ENDPOINT', 'http://a', 'metadataEndpoint', 'http://169.254.169.254', 'http://a'],
  ['ETCD_AGENT_ACCEPTED_AFTER_SECONDS', '3', 'acceptedAfterMs', 120_000, 3_000],
  ['ETCD_AGENT_WATCHDOG_SECONDS', '12', 'watchdogSeconds', 120, 12],
  ['ETCD_AGENT_VOLUME_WAIT_SECONDS', '3', 'volumeWaitMs', 300_000, 3_000],
  ['ETCD_AGENT_MEMORY_MIB', '2048', 'memoryBytes', totalmem(), 2 * 1024 ** 3],
] as const)('%s=%s replaces the default of %s', (variable, value, setting, usual, expected) => {
  expect([agentEnvironment({})[setting], agentEnvironment({ [variable]: value })[setting]]).toEqual([usual, expected]);
});

test.each([
  ['ETCD_AGENT_SUPERVISOR', 'init'],
  ['ETCD_AGENT_STATUS_ADDRESS', '0.0.0.0'],
  ['ETCD_AGENT_STATUS_ADDRESS', '127.0.0.1.example.com'],
  ['ETCD_AGENT_LISTEN_ADDRESS', 'localhost'],
  ['ETCD_AGENT_WATCHDOG_SECONDS', '2m'],
  ['ETCD_AGENT_MEMORY_MIB', '2GiB'],
  ['ETCD_AGENT_MEMORY_MIB', '0'],
])('%s=%s is rejected', (variable, value) => {
  expect(() => agentEnvironment({ [variable]: value })).toThrow(`${variable} is '${value}'; allowed: `);
});

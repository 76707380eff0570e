import { spawnSync } from 'node:child_process';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { agentEnvironment } from '../../agent/host/layout.ts';
import manifest from '../../package.json' with { type: 'json' };
import { newFolder } from '../folders.ts';

const root = newFolder();

function agent(...args: string[]) {
  const main = join(import.meta.dirname, '../../agent/main.ts');
  const env = { PATH: process.env.PATH, ETCD_AGENT_ROOT: root };
  return spawnSync(process.execPath, [main, ...args], { encoding: 'utf8', env });
}

describe('etcd-agent', () => {
  test('prints the version of the package, and its commands', () => {
    expect(agent('--version')).toMatchObject({ status: 0, stdout: `etcd-agent ${manifest.version}\n` });
    expect(agent('--help')).toMatchObject({ status: 0, stdout: expect.stringContaining('etcd-agent command BASE64') });
  });

  test.each([[[]], [['reboot']], [['command']], [['command', 'a', 'b']], [['run', 'now']], [['status', 'x']]])(
    'rejects %j with its usage and changes nothing',
    (args) => {
      expect(agent(...args)).toMatchObject({ status: 2, stderr: expect.stringMatching(/^Usage: etcd-agent run/) });
    },
  );
});

describe('the agent’s environment', () => {
  test('has defaults for EC2', () => {
    expect(agentEnvironment({})).toEqual({
      root: '/',
      supervisor: 'systemd',
      statusAddress: '127.0.0.1',
      listenAddress: null,
      awsEndpoint: null,
      metadataEndpoint: 'http://169.254.169.254',
      acceptedAfterMs: 120_000,
      watchdogSeconds: 120,
      volumeWaitMs: 300_000,
      memoryBytes: totalmem(),
    });
  });

  test.each([
    [{ ETCD_AGENT_SUPERVISOR: 'runit' }, "ETCD_AGENT_SUPERVISOR is 'runit'; allowed: systemd, child"],
    [{ ETCD_AGENT_STATUS_ADDRESS: '0.0.0.0' }, "ETCD_AGENT_STATUS_ADDRESS is '0.0.0.0'; allowed: a loopback address"],
    [{ ETCD_AGENT_STATUS_ADDRESS: '10.0.0.1' }, 'allowed: a loopback address, 127.0.0.0/8'],
    [{ ETCD_AGENT_LISTEN_ADDRESS: 'localhost' }, "ETCD_AGENT_LISTEN_ADDRESS is 'localhost'; allowed: an IPv4 address"],
  ])('%j is refused', (variables, message) => expect(() => agentEnvironment(variables)).toThrow(message));
});

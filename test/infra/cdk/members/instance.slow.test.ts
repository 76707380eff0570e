/** The exposure of an instance and the permissions of its programs, in the launch template, user data and units. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { unitText } from '../../../../agent/host/etcdUnit.ts';
import { agentUnit } from '../../../../infra/cdk/members/agentUnit.ts';
import { synthesizedAssembly } from '../../../../infra/local/start/assembly.ts';
import { newFolder } from '../../../folders.ts';
import { launched, propertiesOf, type Template, templateIn } from '../synthesized.ts';
import { userDataOf } from './firstBoot.ts';

let folder: string;
let template: Template;
beforeAll(async () => {
  folder = await synthesizedAssembly({});
  template = templateIn(folder, 'etcd-etcd');
});

describe('an instance', () => {
  test('requires IMDSv2, which containers and proxies on it cannot reach', () => {
    expect(launched(template).MetadataOptions).toMatchObject({
      HttpTokens: 'required',
      HttpPutResponseHopLimit: 1,
    });
  });

  test('has no key for SSH and no public address', () => {
    expect(launched(template).KeyName).toBeUndefined();
    expect(propertiesOf(template, 'AWS::EC2::KeyPair')).toEqual([]);
    for (const { AssociatePublicIpAddress } of launched(template).NetworkInterfaces)
      expect(AssociatePublicIpAddress).toBe(false);
  });

  test('keeps running when a deployment changes the user data', () => {
    const groups = Object.values(template.Resources).filter(
      ({ Type }) => Type === 'AWS::AutoScaling::AutoScalingGroup',
    );
    expect(groups).toHaveLength(1);
    expect(JSON.stringify(groups)).not.toMatch(/RollingUpdate|ReplacingUpdate|InstanceRefresh|MaxInstanceLifetime/);
  });

  test('has encrypted disks only', () => {
    const disks = launched(template).BlockDeviceMappings as { DeviceName: string; Ebs: { Encrypted: boolean } }[];
    expect(disks.map(({ DeviceName, Ebs }) => [DeviceName, Ebs.Encrypted])).toEqual([
      ['/dev/xvda', true],
      ['/dev/sdf', true],
    ]);
  });
});

const userData = () => userDataOf(launched(template));

describe('user data', () => {
  test('is a script that exits at the first error', () => {
    expect(spawnSync('bash', ['-n'], { input: userData() }).stderr.toString()).toBe('');
    expect(userData()).toMatch(/^#!\/bin\/bash\nset -euxo pipefail\n/);
  });

  test('only runs the agent with the synthesized checksum', () => {
    const sha256 = /^AGENT_SHA256='([0-9a-f]{64})'$/m.exec(userData())?.[1];
    const [bundle] = readdirSync(folder).filter((name) => /^asset\.[0-9a-f]+\.cjs$/.test(name));
    expect(
      createHash('sha256')
        .update(readFileSync(join(folder, bundle ?? '')))
        .digest('hex'),
    ).toBe(sha256);
    const steps = ['aws s3 cp', 'sha256sum --check', 'etcd-agent.cjs.part /usr', 'enable --now etcd-agent'];
    const order = steps.map((step) => userData().indexOf(step));
    expect(order).toEqual([...order].sort((a, b) => a - b));
    expect(order[0]).toBeGreaterThan(0);
  });

  test.each([
    ['var-lib-etcd.mount', 'the launchers of existing instances start it without the data volume'],
    ['listen-client-http-urls', 'the agents of 1.4 take it while etcd has a separate HTTP port'],
  ])('installs an agent with the text %s, so that %s', (text) => {
    const [bundle = ''] = readdirSync(folder).filter((name) => /^asset\.[0-9a-f]+\.cjs$/.test(name));
    expect(readFileSync(join(folder, bundle)).includes(text)).toBe(true);
  });

  test('turns SSH off', () => expect(userData()).toContain('systemctl disable --now sshd.service'));

  test('creates a user for etcd that cannot log in, and only this user can read the data', () => {
    expect(userData()).toContain('useradd --system --home-dir /var/lib/etcd --shell /sbin/nologin etcd');
    expect(userData()).toContain('chown etcd:etcd /var/lib/etcd && chmod 700 /var/lib/etcd');
  });

  test('installs the agent’s unit', () => expect(userData()).toContain(`<<'UNIT'\n${agentUnit}UNIT\n`));
});

const etcdUnit = unitText({ binary: '/bin/true', arguments: ['--name=i-1'], dataDir: '/var/lib/etcd/data' }, '/run/p');
const units = [
  ['etcd-agent', agentUnit],
  ['etcd', etcdUnit],
] as const;

describe.each(units)('the unit of %s', (name, text) => {
  const values = (directive: string) =>
    [...text.matchAll(new RegExp(`^${directive}=(.*)$`, 'gm'))].map(([, value]) => value);

  test.each([
    ['NoNewPrivileges', 'yes'],
    ['ProtectSystem', 'strict'],
    ['ProtectHome', 'yes'],
    ['PrivateTmp', 'yes'],
    ['PrivateDevices', 'yes'],
    ['ProtectKernelTunables', 'yes'],
    ['ProtectKernelModules', 'yes'],
    ['ProtectKernelLogs', 'yes'],
    ['ProtectControlGroups', 'yes'],
    ['ProtectClock', 'yes'],
    ['RestrictNamespaces', 'yes'],
    ['RestrictRealtime', 'yes'],
    ['RestrictSUIDSGID', 'yes'],
    ['LockPersonality', 'yes'],
    ['RestrictAddressFamilies', 'AF_INET AF_INET6 AF_UNIX'],
    ['SystemCallArchitectures', 'native'],
  ])('has %s=%s', (directive, value) => expect(values(directive)).toEqual([value]));

  test('limits capabilities, writable paths and system calls', () => {
    const powers = { etcd: '', 'etcd-agent': 'CAP_CHOWN CAP_DAC_OVERRIDE CAP_DAC_READ_SEARCH CAP_FOWNER' };
    expect(values('CapabilityBoundingSet')).toEqual([powers[name]]);
    const places = { etcd: '/var/lib/etcd/data', 'etcd-agent': '/var/lib /opt/etcd/releases /etc/systemd/system' };
    expect(values('ReadWritePaths')).toEqual([places[name]]);
    expect(values('SystemCallFilter')[0]).toBe('@system-service');
    expect(values('SystemCallFilter')[1]).toMatch(/^~@privileged/);
  });
});

test('only root can access the directory of the agent’s socket', () => {
  expect(agentUnit).toContain('\nRuntimeDirectory=etcd-agent\nRuntimeDirectoryMode=0700\n');
});

test('the agent’s unit does not depend on the data volume, and names no path on it', () => {
  expect(agentUnit).not.toMatch(/^(Requires|Requisite|BindsTo|PartOf)|\/var\/lib\/etcd\b|\.mount/m);
});

const analyzer = spawnSync('systemd-analyze', ['--version']).status === 0;

(analyzer ? describe : describe.skip)('systemd', () => {
  const scratch = newFolder();

  test.each(units)('accepts every line of the unit of %s', (name, text) => {
    const file = join(scratch, `${name}.service`);
    // A program that also exists on this machine.
    writeFileSync(file, text.replace(/^ExecStart=\S+/m, 'ExecStart=/bin/true'));
    const said = spawnSync('systemd-analyze', ['verify', '--man=no', file], { encoding: 'utf8' }).stderr;
    expect(said.split('\n').filter((line) => line.includes(file))).toEqual([]);
  });
});

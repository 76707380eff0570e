import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { minors, parseMinor } from '#model/versions/versions.ts';
import { parseSettings, settingsFromContext } from '../../../../infra/cdk/settings/settings.ts';
import { forAll } from '../../../forAll.ts';
import { textOf } from '../../../pages.ts';
import { adopting } from '../synthesized.ts';

/** @param message without the name of the settings, with which each one begins */
function expectRefusal(raw: unknown, message: string): void {
  const refusal = { name: 'InvalidInput', message: expect.stringMatching(/^etcd-appliance/) };
  expect(() => parseSettings(raw)).toThrow(expect.objectContaining(refusal));
  expect(() => parseSettings(raw)).toThrow(message);
}

describe('settings', () => {
  test('all have defaults', () => {
    expect(parseSettings({})).toMatchObject({
      cluster: 'etcd',
      members: 3,
      clientCidrs: [],
      tls: true,
    });
    expect(parseSettings(undefined)).toEqual(parseSettings({}));
  });

  test('the default etcd is that of cdk.json, and of the two minors that the etcd project maintains', () => {
    const { etcdVersion } = parseSettings({});
    expect(etcdVersion).toBe(JSON.parse(textOf('cdk.json')).context['etcd-appliance'].etcdVersion);
    expect(minors.slice(-2)).toContain(parseMinor(etcdVersion));
  });

  test.each<[unknown, string]>([
    [{ member: 3 }, 'member is not a setting; did you mean etcd-appliance.members?'],
    [{ members: 4 }, 'members is 4; allowed: 1, 3, 5 or 7'],
    [{ adopt: { endpoints: [] } }, 'allowed: a list of 1 to 9 client URLs'],
    [{ adopt: { endpoints: ['10.0.1.5'] } }, 'allowed: a client URL with its port'],
    [{ adopt: { endpoints: ['http://a:2379', 'https://b:2379'] } }, 'all with http or all with https'],
    [{ adopt: { endpoints: ['https://a:2379'] } }, 'allowed: https endpoints with a secretArn'],
    [{ adopt: { endpoints: ['HTTPS://a:2379'] } }, 'allowed: https endpoints with a secretArn'],
    [{ adopt: { ...adopting.adopt, group: 'g' } }, 'allowed: a stack or a group, but not both'],
    [{ ...adopting, restoreFrom: { cluster: 'orders' } }, 'adopt and restoreFrom are both set'],
    [{ restoreFrom: { cluster: 'orders', to: '2026-11-31T10:00:00Z' } }, 'allowed: a time'],
    [{ restoreFrom: { snapshot: 'etcd.db' } }, 'allowed: the URL of a file in S3'],
    [{ restoreFrom: { snapshot: 's3://files/etcd.db', to: '2026-12-17T14:02:10Z' } }, 'a snapshot without a time'],
    [
      { hostedZone: { name: 'example.org' }, cluster: 'release', legacyNames: adopting.legacyNames },
      'legacyNames.domain is release.example.org, the domain of the new members',
    ],
    [{ cluster: 'Etcd' }, 'cluster is "Etcd"; allowed: a lower-case letter'],
    [{ cluster: '' }, 'cluster is ""'],
    [{ etcdVersion: '9.0.0' }, 'etcdVersion is "9.0.0"'],
    [{ architecture: 'riscv' }, 'architecture is "riscv"; allowed: x86_64 or arm64'],
    [
      { architecture: 'arm64', etcdVersion: '3.3.27' },
      'architecture is arm64, but etcd 3.3.27 has no supported arm64 release',
    ],
    [{ instanceType: 'large' }, 'instanceType is "large"; allowed: an EC2 instance type'],
    [{ instanceType: 'm7g.large' }, 'instanceType is m7g.large, which is not x86_64'],
    [{ architecture: 'arm64', instanceType: 'm6i.large' }, 'instanceType is m6i.large, which is not arm64'],
    [{ dataVolumeGiB: 0 }, 'dataVolumeGiB is 0; allowed: a whole number from 1 to 16384'],
    [{ dataVolumeGiB: 1.5 }, 'dataVolumeGiB is 1.5; allowed: a whole number'],
    [{ vpcId: 'vpc-1' }, 'vpcId is "vpc-1"; allowed: the id of a VPC'],
    [{ cidr: '10.0.0.0/8' }, 'cidr is "10.0.0.0/8"; allowed: an IPv4 block'],
    [{ cidr: '10.0.0.300/16' }, 'cidr is "10.0.0.300/16"'],
    [{ tls: 'no' }, 'tls is "no"; allowed: true or false'],
    [{ hostedZone: { name: 'x y' } }, 'hostedZone.name is "x y"; allowed: a domain name'],
    [{ hostedZone: { name: 'etcd.internal', id: 'z1' } }, 'hostedZone.id is "z1"; allowed: the id of a hosted zone'],
    [
      { clientCidrs: ['0.0.0.0/0'] },
      'clientCidrs.0 is "0.0.0.0/0"; allowed: an IPv4 block of /8 or smaller. The whole world is never allowed',
    ],
    [{ clientCidrs: ['0.0.0.0/1'] }, 'The whole world is never allowed'],
    [{ clientSecurityGroups: ['default'] }, 'clientSecurityGroups.0 is "default"; allowed: the id of a security group'],
    [{ instancesInServiceTimeoutSeconds: 1e9 }, 'instancesInServiceTimeoutSeconds is 1000000000'],
    ['etcd', 'etcd-appliance must be an object of settings'],
  ])('%j is refused', expectRefusal);

  test('reject TLS with a release that panics with it', () => {
    expect(() => parseSettings({ etcdVersion: '2.0.0' })).toThrow('allowed: false, or etcd 2.0.5 and later');
    expect(parseSettings({ etcdVersion: '2.0.0', tls: false }).tls).toBe(false);
  });

  test.each(['2.0.5', '2.3.8', '3.0.17', '3.1.20', '3.7.4'])('enable TLS with etcd %s by default', (etcdVersion) => {
    expect(parseSettings({ etcdVersion }).tls).toBe(true);
    expect(parseSettings({ etcdVersion, tls: false }).tls).toBe(false);
  });

  test('never allow clients from the whole world', () => {
    forAll(fc.ipV4(), fc.integer({ min: 0, max: 7 }), (ip, bits) => {
      expect(() => parseSettings({ clientCidrs: [`${ip}/${bits}`] })).toThrow('The whole world is never allowed');
    });
  });
});

const west = { region: 'eu-west-1', members: 3 };
const central = { region: 'eu-central-1', members: 2 };

describe('two regions', () => {
  test('have separate addresses, and their members are added up', () => {
    const { members, home, regions } = parseSettings({ regions: [west, central] });
    expect(members).toBe(5);
    expect(regions).toEqual([
      { ...west, entry: 0, cidr: '10.42.0.0/16', zones: 3 },
      { ...central, entry: 1, cidr: '10.43.0.0/16', zones: 3 },
    ]);
    expect(home).toEqual(regions?.[0]);
    const [atHome, other] = [
      { ...west, vpcId: 'vpc-12345678' },
      { ...central, cidr: '10.50.0.0/20' },
    ];
    expect(parseSettings({ regions: [atHome, other] }).regions).toEqual([
      { ...atHome, entry: 0, cidr: '10.42.0.0/16', zones: 3 },
      { ...other, entry: 1, zones: 3 },
    ]);
  });

  test('have their own number of zones, or the common one', () => {
    const zonesOf = (settings: object) => parseSettings(settings).regions?.map(({ zones }) => zones);
    expect(zonesOf({ regions: [west, { ...central, zones: 2 }] })).toEqual([3, 2]);
    expect(zonesOf({ zones: 2, regions: [west, { ...central, zones: 3 }] })).toEqual([2, 3]);
    expect(zonesOf({ zones: 2, regions: [west, central] })).toEqual([2, 2]);
  });

  test('may use plain HTTP between VPCs of the cluster', () => {
    expect(parseSettings({ regions: [west, central], tls: false }).tls).toBe(false);
  });

  test('may start without members in the second region', () => {
    expect(parseSettings({ regions: [west, { ...central, members: 0 }] }).members).toBe(3);
  });

  test('can be given on the command line as JSON', () => {
    const context = { 'etcd-appliance.regions': JSON.stringify([west, central]) };
    expect(parseSettings(settingsFromContext(context)).members).toBe(5);
  });

  test('are absent for a cluster in one region', () => {
    const { members, home, regions } = parseSettings({ members: 5, cidr: '10.9.0.0/16' });
    expect({ members, home, regions }).toEqual({ members: 5, home: { members: 5, cidr: '10.9.0.0/16', zones: 3 } });
  });

  const at = (more: object) => ({ regions: [west, { ...central, ...more }] });
  test.each<[unknown, string]>([
    [{ regions: 2 }, 'regions is 2; allowed: two or three regions, the home region first'],
    [{ regions: [west] }, 'allowed: two or three regions, the home region first'],
    [{ regions: [west, central, west] }, 'regions.2.region is eu-west-1, which is also the home region'],
    [{ regions: ['eu-west-1', central] }, 'regions.0 must be an object of settings'],
    [{ regions: [west, { region: 'eu-central-1' }] }, 'regions.1.members is missing'],
    [at({ member: 1 }), 'regions.1.member is not a setting; did you mean etcd-appliance.regions.1.members?'],
    [at({ region: 'frankfurt' }), 'regions.1.region is "frankfurt"; allowed: a region such as'],
    [at({ region: 'eu-west-1' }), 'regions.1.region is eu-west-1, which is also the home region'],
    [at({ members: 7 }), 'regions.1.members is 7; allowed: 0 to 4'],
    [at({ members: 8 }), 'regions.1.members is 8; allowed: a whole number from 0 to 7'],
    [at({ members: 1.5 }), 'regions.1.members is 1.5; allowed: a whole number'],
    [{ regions: [{ ...west, members: 0 }, central] }, 'regions.0.members is 0; allowed: 1 to 7'],
    [at({ cidr: '10.42.128.0/17' }), 'regions.1.cidr is 10.42.128.0/17, which overlaps 10.42.0.0/16'],
    [at({ cidr: '10.43.0.0/24' }), 'regions.1.cidr is "10.43.0.0/24"; allowed: an IPv4 block'],
    [{ regions: [{ ...west, cidr: '10.43.0.0/16' }, central] }, 'regions.1.cidr is 10.43.0.0/16, which overlaps'],
    [at({ vpcId: 'vpc-12345678', cidr: '10.50.0.0/16' }), 'regions.1.cidr only applies to a new VPC'],
    [at({ vpcId: 'vpc-12345678', zones: 2 }), 'regions.1.zones only applies to a new VPC'],
    [
      { ...at({ vpcId: 'vpc-12345678' }), tls: false },
      'regions.1.vpcId is vpc-12345678, whose other hosts in the same subnets could access the members of the other region without TLS; allowed: a new VPC, or etcd-appliance.tls true',
    ],
    [
      { regions: [{ ...west, vpcId: 'vpc-12345678' }, central], tls: false },
      'regions.0.vpcId is vpc-12345678, whose other hosts',
    ],
    [at({ zones: 4 }), 'regions.1.zones is 4; allowed: 2 or 3'],
    [
      { ...at({}), members: 3 },
      'members only applies to a cluster in one region; with etcd-appliance.regions, set etcd-appliance.regions.0.members and etcd-appliance.regions.1.members instead',
    ],
    [{ ...at({}), cidr: '10.42.0.0/16' }, 'cidr only applies to a cluster in one region'],
    [{ ...at({}), vpcId: 'vpc-12345678' }, 'vpcId only applies to a cluster in one region'],
    [{ ...at({}), alarmTopicArn: 'arn:aws:sns:eu-central-1:123456789012:pagers' }, 'allowed: an ARN of eu-west-1'],
    [{ hostedZone: {} }, 'hostedZone.name is missing'],
    [{ hostedZone: { name: 'a.b', zone: 1 } }, 'hostedZone.zone is not a setting; allowed: name, id'],
    [{ cluster: 'a'.repeat(29) }, 'then up to 27 letters, digits and dashes'],
  ])('%j is refused', expectRefusal);
});

/** Settings that are rejected in combination, and the nearest allowed ones. */
test.each<[object, string, object]>([
  // 3 x 8192 + 512 MiB are 24.5 GiB.
  [{ quotaMiB: 8192 }, 'quotaMiB is 8192, but dataVolumeGiB is 20', { quotaMiB: 8192, dataVolumeGiB: 25 }],
  [{ dataVolumeGiB: 6 }, 'quotaMiB is 2048, but dataVolumeGiB is 6', { dataVolumeGiB: 7 }],
  [
    { quotaMiB: 200, defragmentFromMiB: 200 },
    'defragmentFromMiB is 200, but quotaMiB is 200',
    { quotaMiB: 200, defragmentFromMiB: 200, defragmentAbovePercent: 100 },
  ],
  [
    { recordTtlSeconds: 900 },
    'recordTtlSeconds is 900, but memberHealthyTimeoutSeconds is 900',
    { recordTtlSeconds: 899 },
  ],
])('%j', (settings, reason, allowed) => {
  expect(() => parseSettings(settings)).toThrow(reason);
  expect(() => parseSettings(allowed)).not.toThrow();
});

test('the default of defragmentFromMiB follows quotaMiB', () => {
  expect(parseSettings({}).defragmentFromMiB).toBe(100);
  expect(parseSettings({ quotaMiB: 64 }).defragmentFromMiB).toBe(32);
});

test('certificates last longer by default in three regions, where the members outlast the signer', () => {
  const [home, second, third] = ['eu-west-1', 'eu-central-1', 'eu-north-1'].map((region) => ({ region, members: 1 }));
  const readDays = (settings: object): number => parseSettings(settings).certificateDays;
  expect(readDays({})).toBe(7);
  expect(readDays({ regions: [{ ...home, members: 2 }, second] })).toBe(7);
  expect(readDays({ regions: [home, second, third] })).toBe(30);
  expect(readDays({ regions: [home, second, third], certificateDays: 7 })).toBe(7);
});

describe('settings on the command line', () => {
  test('override single fields of the object in cdk.json', () => {
    const context = {
      'etcd-appliance': { members: 3, cluster: 'a' },
      'etcd-appliance.members': '5',
      'etcd-appliance.tls': 'false',
      'etcd-appliance.clientCidrs': '["10.0.0.0/8"]',
      other: 1,
    };
    expect(settingsFromContext(context)).toEqual({
      members: 5,
      tls: false,
      cluster: 'a',
      clientCidrs: ['10.0.0.0/8'],
    });
  });

  test('are rejected if they are not an object', () => {
    expect(() => settingsFromContext({ 'etcd-appliance': [] })).toThrow('etcd-appliance must be an object of settings');
  });
});

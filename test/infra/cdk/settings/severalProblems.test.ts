/** A synthesis takes a while, so one attempt must show all that is wrong, and nothing that is right. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { settingsOfApp } from '../../../../infra/cdk/settings/cdkJson.ts';
import { parseSettings } from '../../../../infra/cdk/settings/settings.ts';
import { forAll } from '../../../forAll.ts';
import { adopting, inTwoRegions } from '../synthesized.ts';
import { demandingAccount } from './demandingAccount.ts';

function linesOfRefusal(read: () => unknown): readonly string[] {
  try {
    read();
    return [];
  } catch (error) {
    expect(error).toHaveProperty('name', 'InvalidInput');
    return (error as Error).message.split('\n');
  }
}

/** Returns the field with which each line of the refusal begins. */
const refusedFields = (settings: object): readonly string[] =>
  linesOfRefusal(() => parseSettings(settings)).map((line) => /^etcd-appliance\.(\S+)/.exec(line)?.[1] ?? line);

/** No two of these have a setting in common. */
const mistakes: readonly (readonly [settings: object, fields: readonly string[]])[] = [
  [{ members: 4 }, ['members']],
  [{ backupDay: 3 }, ['backupDay']],
  [{ colour: 'red' }, ['colour']],
  [{ clientCidrs: ['0.0.0.0/0', '10.0.0.0/8', '10.1'] }, ['clientCidrs.0', 'clientCidrs.2']],
  [{ hostedZone: { nam: 'a.internal', zone: 1 } }, ['hostedZone.nam', 'hostedZone.zone']],
  [{ quotaMiB: 8192 }, ['quotaMiB']],
  [{ patchEtcd: true }, ['patchEtcd']],
  [{ noProxy: ['a.example'] }, ['noProxy']],
  [{ instanceType: 'm7g.large' }, ['instanceType']],
  [{ volumeIops: 2999, volumeThroughput: 800 }, ['volumeIops', 'volumeThroughput']],
  [{ subnetIds: ['subnet-0123456789abcdef0'] }, ['subnetIds']],
  [{ compactionHours: 1, compactionMinutes: 5 }, ['compactionHours']],
  [{ etcdFlags: ['--data-dir=/tmp', '--no-such-flag'] }, ['etcdFlags', 'etcdFlags']],
];

test('any mistakes are reported together, each on its own line', () => {
  forAll(fc.shuffledSubarray([...mistakes]), (chosen) => {
    const settings = Object.assign({}, ...chosen.map(([some]) => some));
    expect(refusedFields(settings).toSorted()).toEqual(chosen.flatMap(([, fields]) => fields).toSorted());
  });
});

test('the mistakes of two regions are reported together', () => {
  const regions = [
    { region: 'eu-west-1', members: 0, subnetIds: ['subnet-0123456789abcdef0'] },
    { region: 'eu-west-1', members: 2, cidr: '10.42.0.0/16' },
  ];
  expect(refusedFields({ regions, members: 3 }).toSorted()).toEqual([
    'members',
    'regions.0.members',
    'regions.0.subnetIds',
    'regions.1.cidr',
    'regions.1.region',
  ]);
});

/** In each, settings are valid only because of others. */
test.each<object>([
  demandingAccount,
  { quotaMiB: 8192, dataVolumeGiB: 100, volumeType: 'io2', volumeIops: 90_000 },
  { dataVolumeGiB: 100, volumeIops: 40_000, volumeThroughput: 2_000 },
  { preset: 'development', dataVolumeGiB: 2 },
  { patchEtcd: true, maintenanceWindow: 'sun 03:00-05:00', architecture: 'arm64', instanceType: 'm7g.large' },
  { vpcId: 'vpc-0123456789abcdef0', subnetIds: ['subnet-0123456789abcdef0'], etcdVersion: '2.0.0', tls: false },
  { loadBalancer: true, endpointServicePrincipals: ['arn:aws:iam::210987654321:root'] },
  { recordTtlSeconds: 1_000, memberHealthyTimeoutSeconds: 2_000 },
  adopting,
  inTwoRegions,
])('an invalid or misspelled setting causes no complaint about the others: %j', (valid) => {
  expect(refusedFields(valid)).toEqual([]);
  for (const [name, value] of Object.entries(valid)) {
    expect(refusedFields({ ...valid, [name]: null })).toEqual([name]);
    expect(refusedFields({ ...valid, [name]: undefined, [`${name}x`]: value })).toEqual([`${name}x`]);
  }
});

test('hundreds of wrong items fit on a screen', () => {
  const lines = linesOfRefusal(() => parseSettings({ clientCidrs: Array(300).fill('everyone') }));
  expect(lines.length).toBeLessThan(25);
  expect(lines.at(-1)).toContain(`${300 - lines.length + 1} more`);
});

test('misplaced settings are reported together', () => {
  const lines = linesOfRefusal(() => settingsOfApp({ members: 5, quotaMiB: 100 }, 'no-such-file.json'));
  expect(lines).toEqual([expect.stringContaining('"members"'), expect.stringContaining('"quotaMiB"')]);
});

/** What operators may request of each state machine. Every refusal names the field. */

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { checkRegionChange } from '../../../../tasks/regions/decide/regionRequest.ts';
import { checkRotationInput } from '../../../../tasks/rotation/decide/rotationRequest.ts';
import { checkAuthorityInput, exampleAuthorityRotation } from '../../../../tasks/tls/decide/authorityRequest.ts';
import { checkTlsMigrationInput } from '../../../../tasks/tls/decide/tlsMigrationRequest.ts';
import { checkUpgradeInput } from '../../../../tasks/upgrade/decide/upgradeRequest.ts';
import { forAll } from '../../../forAll.ts';

const checks = {
  RotateInstances: checkRotationInput,
  RollingUpgrade: checkUpgradeInput,
  MigrateToTls: checkTlsMigrationInput,
  RotateCertificateAuthority: checkAuthorityInput,
  MultiregionMigration: checkRegionChange,
} as const satisfies Record<string, (input: unknown) => object>;
type Machine = keyof typeof checks;

const add = { addRegion: 'eu-west-1', homeMembers: 4, secondMembers: 1 };
const leave = { leaveRegion: 'eu-west-1', homeMembers: 5 };
const members = { pauseBetweenMembersSeconds: 0, dryRun: false };
const id = 'i-0123456789abcdef0';
const ids = (count: number) => Array.from({ length: count }, (_, index) => `i-${10_000_000 + index}`);

test.each<[Machine, object, object]>([
  [
    'RotateInstances',
    { reason: ' r ' },
    { reason: 'r', instances: 'all', pauseBetweenMembersSeconds: 0, dryRun: false },
  ],
  ['RollingUpgrade', { to: '3.6.17' }, { ...members, action: 'upgrade', strategy: 'inPlace', v2Keys: 'keep' }],
  ['MigrateToTls', { to: 'tls' }, { ...members, action: 'migrate', to: 'tls' }],
  ['MigrateToTls', { action: 'abandon' }, { action: 'abandon' }],
  ['RotateCertificateAuthority', {}, { ...members, action: 'rotate', sign: 'whenTrusted', drop: 'whenUnused' }],
  ['RotateCertificateAuthority', exampleAuthorityRotation, { dryRun: true }],
  ['MultiregionMigration', add, { action: 'add', region: 'eu-west-1', dryRun: false, maxRoundTripMs: 200 }],
  ['MultiregionMigration', leave, { action: 'leave', homeMembers: 5, secondMembers: 0 }],
  ['MultiregionMigration', { action: 'rollBack' }, { action: 'rollBack', region: '', homeMembers: 0 }],
  ['MultiregionMigration', { ...leave, homeMembers: 1, secondMembers: 0 }, { homeMembers: 1, secondMembers: 0 }],
  ['MultiregionMigration', { ...add, secondMembers: 3, dryRun: true }, { secondMembers: 3, dryRun: true }],
  ['MultiregionMigration', { ...add, maxRoundTripMs: 1_000 }, { maxRoundTripMs: 1_000 }],
  ['RotateInstances', { reason: 'x'.repeat(256), instances: 'all' }, { instances: 'all' }],
  ['RotateInstances', { reason: 'r', instances: ids(15) }, { instances: ids(15) }],
])('%s accepts %j and adds the defaults', (machine, input, checked) => {
  expect(checks[machine](input)).toMatchObject(checked);
});

test.each<[Machine, object]>([
  ['RotateInstances', { reason: 'r', instances: ['i-0123abcd'], pauseBetweenMembersSeconds: 86_400, dryRun: true }],
  [
    'RotateCertificateAuthority',
    { action: 'rollBack', sign: 'now', drop: 'now', pauseBetweenMembersSeconds: 86_400, dryRun: true },
  ],
])('%s accepts all fields: %j', (machine, input) => expect(checks[machine](input)).toEqual(input));

function expectRefusal(machine: Machine, input: unknown, message: string): void {
  const refusal = { name: 'InvalidInput', message: expect.stringContaining(message) };
  expect(() => checks[machine](input)).toThrow(expect.objectContaining(refusal));
}

describe.each<[Machine, object, string?]>([
  ['RotateInstances', { reason: 'r' }, 'pauseBetweenMembersSeconds'],
  ['RollingUpgrade', { to: '3.6.17' }, 'pauseBetweenMembersSeconds'],
  ['MigrateToTls', { to: 'tls' }, 'pauseBetweenMembersSeconds'],
  ['RotateCertificateAuthority', {}, 'pauseBetweenMembersSeconds'],
  ['MultiregionMigration', add],
])('%s', (machine, least, pause) => {
  test('refuses other values, unknown fields and pauses beyond a day', () => {
    for (const input of [null, 'all', []]) expectRefusal(machine, input, 'input must be an object, such as {');
    expectRefusal(machine, { ...least, dryrun: true }, `dryrun is an unknown field; the fields of ${machine} are`);
    expectRefusal(machine, { ...least, dryRun: 1 }, 'dryRun must be true or false');
    for (const seconds of pause === undefined ? [] : ['5', 86_401, 0.5, -1])
      expectRefusal(machine, { ...least, [String(pause)]: seconds }, `${pause} must be a whole number from 0 to 86400`);
  });

  test('accepts or refuses any value', () => {
    forAll(fc.anything(), (input) => {
      try {
        checks[machine](input);
      } catch (error) {
        expect(error).toMatchObject({ name: 'InvalidInput' });
      }
    });
  });
});

test.each<[Machine, object, string]>([
  ['RotateInstances', {}, 'reason is missing'],
  ['RotateInstances', { reason: ' \n' }, 'reason must be a string'],
  ['RotateInstances', { reason: 'x'.repeat(257) }, 'reason must be a string of 1 to 256 characters'],
  ['RotateInstances', { reason: 7 }, 'reason must be a string'],
  ['RotateInstances', { reason: 'r', instances: null }, 'instances must be "all" or a list'],
  ['RotateInstances', { reason: 'r', instances: [] }, 'instances must be'],
  ['RotateInstances', { reason: 'r', instances: ids(16) }, 'a list of 1 to 15'],
  ['RotateInstances', { reason: 'r', instances: [[id]] }, 'is not an instance id'],
  ['RotateInstances', { reason: 'r', instances: [id, id] }, '1 to 15 different instance ids'],
  ['RotateInstances', { reason: 'r', instances: ['i-xyz'] }, '"i-xyz" is not an instance id'],
  ['RotateInstances', { reason: 'r', instances: [7] }, '7 is not an instance id'],
  ['RotateInstances', { reason: 'r', instances: id }, 'instances must be'],
  ['MigrateToTls', {}, 'to is missing; allowed: "plain", "both", "tls"'],
  ['MigrateToTls', { to: 'https' }, 'to must be one of'],
  ['MigrateToTls', { action: 'stop' }, 'action must be "migrate" or "abandon"'],
  ['MigrateToTls', { action: 'abandon', to: 'tls' }, 'to must be omitted'],
  ['RotateCertificateAuthority', { action: 'back' }, 'action must be "rotate" or "rollBack" or "abandon"'],
  ['RotateCertificateAuthority', { sign: true }, 'sign must be "whenTrusted" or "now"'],
  ['RotateCertificateAuthority', { drop: 'whenTrusted' }, 'drop must be "whenUnused" or "now"'],
  ['MultiregionMigration', {}, 'addRegion is missing'],
  ['MultiregionMigration', { ...leave, homeMembers: 9 }, 'homeMembers must be a whole number from 1 to 7'],
  ['MultiregionMigration', { ...add, addRegion: 'Ireland' }, 'addRegion must be the name of a region'],
  ['MultiregionMigration', { ...add, ...leave }, 'addRegion must be omitted with leaveRegion'],
  ['MultiregionMigration', { addRegion: 'eu-west-1', secondMembers: 1 }, 'homeMembers is missing'],
  ['MultiregionMigration', { ...add, homeMembers: 3.5 }, 'homeMembers must be a whole number from 1 to 7'],
  ['MultiregionMigration', { ...add, homeMembers: 3, secondMembers: 3 }, 'take the quorum from the home region'],
  ['MultiregionMigration', { ...add, homeMembers: 2, secondMembers: 3 }, 'take the quorum from the home region'],
  ['MultiregionMigration', { ...add, homeMembers: 7 }, 'secondMembers makes 8 members'],
  ['MultiregionMigration', { ...leave, secondMembers: 1 }, 'secondMembers must be 0 or omitted'],
  ['MultiregionMigration', { ...leave, homeMembers: 4 }, 'must be 1, 3, 5 or 7 if all members are in one region'],
  ['MultiregionMigration', { action: 'resume', addRegion: 'eu-west-1' }, 'addRegion must be omitted with the action'],
  [
    'MultiregionMigration',
    { action: 'resume', leaveRegion: 'eu-west-1' },
    'leaveRegion must be omitted with the action',
  ],
  ['MultiregionMigration', { action: 'resume', homeMembers: 3 }, 'homeMembers must be omitted with the action'],
  ['MultiregionMigration', { action: 'resume', secondMembers: 1 }, 'secondMembers must be omitted with the action'],
  ['MultiregionMigration', { ...leave, leaveRegion: ['eu-west-1'] }, 'leaveRegion must be the name of a region'],
  ['MultiregionMigration', { ...add, secondMembers: 0 }, 'secondMembers must be a whole number from 1 to 3'],
  ['MultiregionMigration', { action: 'undo' }, 'action must be "resume" or "rollBack" or "abandon"'],
  ['MultiregionMigration', { ...add, maxRoundTripMs: 2_500 }, 'maxRoundTripMs must be a whole number from 1 to 1000'],
])('%s refuses %j', expectRefusal);

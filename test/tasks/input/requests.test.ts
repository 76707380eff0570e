/** Inputs of the state machines as operators type them, and the right result for each. Single values: readers.test.ts. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { MachineInput } from '../../../tasks/input/machineInput.ts';
import { machineInputs } from '../../../tasks/inputs.ts';
import { forAll } from '../../forAll.ts';
import { expectLabelled } from '../../jest/expectations.ts';

type Machine = keyof typeof machineInputs;
const inputs: Readonly<Record<Machine, MachineInput>> = machineInputs;

const nowMs = Date.parse('2026-12-17T14:12:10Z');
const earlier = '2026-12-17T14:02:10.000Z';
const add = { addRegion: 'eu-west-1', homeMembers: 4, secondMembers: 1 };
const leave = { leaveRegion: 'eu-west-1', homeMembers: 5 };
const members = { pauseBetweenMembersSeconds: 0, dryRun: false };
const id = 'i-0123456789abcdef0';
const ids = (count: number) => Array.from({ length: count }, (_, index) => `i-${10_000_000 + index}`);

test.each<[Machine, object, object]>([
  ['RotateInstances', { reason: ' r ' }, { ...members, reason: ' r ', instances: 'all' }],
  ['RotateInstances', { reason: 'x'.repeat(256), instances: ' all' }, { instances: 'all' }],
  ['RotateInstances', { reason: 'r', instances: ids(15) }, { instances: ids(15) }],
  ['RotateInstances', { reason: 'r', instances: ` ${id}` }, { instances: [id] }],
  ['RotateInstances', { reason: 'r', pauseBetweenMembersSeconds: 86_400 }, { pauseBetweenMembersSeconds: 86_400 }],
  ['RollingUpgrade', { to: '3.6.17' }, { ...members, action: 'upgrade', strategy: 'inPlace', v2Keys: 'keep' }],
  ['RollingUpgrade', { to: ' v3.6.17', pauseBetweenHops: 'false' }, { to: '3.6.17', pauseBetweenHops: false }],
  ['RollingUpgrade', { to: '3.6', pauseBetweenMembersSeconds: '5m' }, { to: '3.6', pauseBetweenMembersSeconds: 300 }],
  ['RollingUpgrade', { action: 'rollback' }, { action: 'rollBack', to: '' }],
  ['MigrateToTls', { to: 'TLS' }, { ...members, action: 'migrate', to: 'tls' }],
  ['MigrateToTls', { action: 'abandon' }, { action: 'abandon' }],
  ['RotateCertificateAuthority', {}, { ...members, action: 'rotate', sign: 'whenTrusted', drop: 'whenUnused' }],
  ['RotateCertificateAuthority', { sign: 'now', drop: 'now' }, { sign: 'now', drop: 'now' }],
  ['MultiregionMigration', add, { action: 'add', region: 'eu-west-1', dryRun: false, maxRoundTripMs: 200 }],
  ['MultiregionMigration', leave, { action: 'leave', homeMembers: 5, secondMembers: 0 }],
  ['MultiregionMigration', { action: 'rollBack' }, { action: 'rollBack', region: '', homeMembers: 0 }],
  ['MultiregionMigration', { ...leave, homeMembers: 1, secondMembers: '0' }, { homeMembers: 1, secondMembers: 0 }],
  ['MultiregionMigration', { ...add, homeMembers: '4', secondMembers: '3' }, { homeMembers: 4, secondMembers: 3 }],
  ['MultiregionMigration', { addRegion: 'eu-west-1', homeMembers: 3, secondMembers: 2 }, { secondMembers: 2 }],
  ['MultiregionMigration', { ...add, maxRoundTripMs: '1s' }, { maxRoundTripMs: 1_000 }],
  ['RecoverCluster', { to: '10m ago', confirm: ' etcd ' }, { to: earlier, isRelative: true, confirm: 'etcd' }],
  ['RecoverCluster', { to: { revision: '7' }, stopped: 'old-1' }, { to: { revision: 7 }, stopped: ['old-1'] }],
  ['RecoverCluster', { snapshot: ' s3://files/a b.db ' }, { snapshot: 's3://files/a b.db' }],
  ['RestoreKeys', { key: ' true ', to: '10m ago', put: 'false' }, { key: ' true ', to: earlier, put: false }],
  ['RestoreKeys', { prefix: '', snapshot: 'false', onlyMissing: 'false' }, { prefix: '', onlyMissing: false }],
  ['AdoptCluster', { ignore: 'memory', emptyGroup: 'false' }, { ignore: ['memory'], emptyGroup: false }],
  ['TestRestore', { backup: 'true' }, { backup: true }],
  ['TestRestore', {}, { backup: false }],
])('%s accepts %j', (machine, input, checked) => {
  expect(inputs[machine].read(input, nowMs)).toMatchObject(checked);
});

test('a normalized input has only the given fields, and means the same later', () => {
  const input = { Comment: 'night', to: '10m ago', dryRun: 'true' };
  expect(inputs.RecoverCluster.normalize(input, nowMs)).toEqual({ to: earlier, dryRun: true });
});

function expectRefusal(machine: Machine, input: unknown, message: string): void {
  const refusal = { name: 'InvalidInput', message: expect.stringContaining(message) };
  expect(() => inputs[machine].read(input, nowMs)).toThrow(expect.objectContaining(refusal));
}

describe.each(Object.keys(inputs) as Machine[])('%s', (machine) => {
  const { example, fields, read } = inputs[machine];

  test('accepts its example, also with the comment of the console', () =>
    expect(read({ Comment: 'Insert your JSON here', ...example })).toEqual(read(example)));

  test('accepts or refuses any value of any field', () => {
    const object = fc.dictionary(fc.constantFrom(...Object.keys(fields())), fc.jsonValue(), { maxKeys: 2 });
    forAll(fc.oneof(fc.jsonValue(), object), (input) => {
      expect(() => inputs[machine].refusal(input, nowMs)).not.toThrow();
    });
    // `String` throws for this object, which random values rarely contain.
    for (const name of Object.keys(fields()))
      expectLabelled(() => inputs[machine].refusal({ [name]: { toString: [] } }, nowMs), name).not.toThrow();
  });

  test('refuses other inputs with its example, and huge ones with a short message', () => {
    for (const input of [null, 'all', []]) expectRefusal(machine, input, `example input: ${JSON.stringify(example)}`);
    for (const name of ['constructor', '__proto__'])
      expectRefusal(machine, { ...example, [name]: 1 }, `${name} is an unknown field`);
    expectRefusal(machine, { ...example, key: 'é'.repeat(100_000) }, 'bytes; allowed: at most 131072');
    expect(() => read({ ['x'.repeat(100_000)]: 1 })).toThrow(/^.{1,999}$/);
  });

  if (machine === 'ClusterBootstrap' || machine === 'TestRestore') return;

  test('is a dry run exactly if the operator has asked for one', () => {
    const typed = [true, 'true', ' True', false, 'false'];
    expect(typed.map((dryRun) => read({ ...example, dryRun }))).toMatchObject(
      [true, true, true, false, false].map((dryRun) => ({ dryRun })),
    );
    for (const dryRun of [1, 'yes', '', null]) expectRefusal(machine, { ...example, dryRun }, 'allowed: true or false');
    for (const name of ['dryrun', 'dry_run', 'DryRun'])
      expectRefusal(machine, { [name]: true }, 'Did you mean "dryRun"?');
  });
});

test.each<[Machine, object, string]>([
  ['RollingUpgrade', { Comment: 'Insert your JSON here' }, 'to is missing; set it to the target release (example'],
  ['RollingUpgrade', JSON.parse('{"to": 3.10}'), 'Write it in quotes'],
  ['RollingUpgrade', { to: '3.6', pauseBetweenMembersSeconds: 86_401 }, 'from 0 to 86400'],
  ['RecoverCluster', { to: '2026-11-31T10:00:00Z' }, 'This day does not exist'],
  ['RecoverCluster', { to: null }, 'to is null'],
  ['RecoverCluster', { to: 1797516130 }, `Did you mean "${earlier}"? Did you mean {"revision":1797516130}?`],
  ['RotateInstances', {}, 'reason is missing'],
  ['RotateInstances', { reason: ' \n' }, 'allowed: a string'],
  ['RotateInstances', { reason: 'x'.repeat(257) }, 'allowed: a string of 1 to 256 characters'],
  ['RotateInstances', { reason: 7 }, 'reason is 7'],
  ...[null, '', [], ids(16), [[id]], [id, ` ${id}`], [7], ['all', id]].map((instances): [Machine, object, string] => [
    'RotateInstances',
    { reason: 'r', instances },
    'allowed: "all", or a list of 1 to 15 different instance ids',
  ]),
  ['RotateInstances', { reason: 'r', instances: [id, 'i-xyz'] }, 'instances contains "i-xyz"'],
  ['MigrateToTls', {}, 'to is missing; allowed: "plain", "both", "tls"'],
  ['MigrateToTls', { to: 'https' }, 'to is "https"'],
  ['MigrateToTls', { action: 'stop' }, 'allowed: "migrate" or "abandon"'],
  ['MigrateToTls', { action: 'abandon', to: 'tls' }, 'to must be omitted'],
  ['RotateCertificateAuthority', { action: 'back' }, 'allowed: "rotate", "rollBack" or "abandon"'],
  ['RotateCertificateAuthority', { sign: true }, 'allowed: "whenTrusted" or "now"'],
  ['RotateCertificateAuthority', { drop: 'whenTrusted' }, 'allowed: "whenUnused" or "now"'],
  ['MultiregionMigration', {}, 'addRegion is missing'],
  ['MultiregionMigration', { ...leave, homeMembers: 9 }, 'homeMembers is 9; allowed: a whole number from 1 to 7'],
  ['MultiregionMigration', { ...add, addRegion: 'Ireland' }, 'allowed: a region'],
  ['MultiregionMigration', { ...add, ...leave }, 'addRegion must be omitted with leaveRegion'],
  ['MultiregionMigration', { addRegion: 'eu-west-1', secondMembers: 1 }, 'homeMembers is missing'],
  ['MultiregionMigration', { ...add, remoteMembers: 2 }, 'remoteMembers is an unknown field'],
  ['MultiregionMigration', { ...add, homeMembers: 7 }, 'secondMembers makes 8 members'],
  ['MultiregionMigration', { ...leave, secondMembers: 1 }, 'secondMembers must be 0 or omitted'],
  ...Object.entries({ ...add, ...leave }).map(([name, value]): [Machine, object, string] => [
    'MultiregionMigration',
    { action: 'resume', [name]: value },
    `${name} must be omitted with the action`,
  ]),
  ['MultiregionMigration', { ...add, secondMembers: 0 }, 'secondMembers must be 1, 2 or 3'],
  ['MultiregionMigration', { ...add, maxRoundTripMs: 2_500 }, 'allowed: a whole number from 1 to 1000'],
])('%s refuses %j', expectRefusal);

import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { parseCommandLine } from '../../../infra/cli/commands.ts';
import { requestOf } from '../../../infra/cli/operations/request.ts';
import { type Operation, type OperationName, operations } from '../../../infra/cli/operations/table.ts';
import { commandFor, defaultDataFolder, locationOf } from '../../../infra/cli/shared/clusterLocation.ts';
import { refuseSwallowed } from '../../../infra/cli/shared/swallowed.ts';
import { machineInputs } from '../../../tasks/inputs.ts';
import { stubVariable, unstubVariables } from '../../environment.ts';
import { expectLabelled } from '../../jest/expectations.ts';

afterEach(() => {
  jest.restoreAllMocks();
  unstubVariables();
});

const parse = (line: string) => parseCommandLine(line.split(' '));
const refused = (why: RegExp) => expect.objectContaining({ name: 'InvalidInput', message: expect.stringMatching(why) });

test.each([
  [
    'upgrade --to v3.6.17 --pause-between-members 2m',
    'RollingUpgrade',
    { to: '3.6.17', pauseBetweenMembersSeconds: 120 },
  ],
  ['rotate --reason a,b', 'RotateInstances', { reason: 'a,b' }],
  [
    'rotate instances --reason r --instances i-00000001,i-00000002 --instances i-00000003',
    'RotateInstances',
    { reason: 'r', instances: ['i-00000001', 'i-00000002', 'i-00000003'] },
  ],
  ['rotate ca --drop now', 'RotateCertificateAuthority', { drop: 'now' }],
  ['rotate ca --roll-back', 'RotateCertificateAuthority', { action: 'rollBack' }],
  ['recover', 'RecoverCluster', {}],
  ['recover --to 2026-12-17T15:02:10+01:00', 'RecoverCluster', { to: '2026-12-17T14:02:10.000Z' }],
  ['recover --revision 12 --dry-run', 'RecoverCluster', { to: { revision: 12 }, dryRun: true }],
  ['recover --undo', 'RecoverCluster', { action: 'undo' }],
  ['restore --key a,b --put --only-missing', 'RestoreKeys', { key: 'a,b', put: true, onlyMissing: true }],
  ['restore --prefix=', 'RestoreKeys', { prefix: '' }],
  ['restore --snapshot etcd.db', 'RestoreKeys', { snapshot: true }],
  ['migrate tls --to both', 'MigrateToTls', { to: 'both' }],
  [
    'migrate regions --leave-region eu-west-2 --home-members 3',
    'MultiregionMigration',
    { leaveRegion: 'eu-west-2', homeMembers: 3 },
  ],
  ['adopt --confirm etcd --no-empty-group', 'AdoptCluster', { confirm: 'etcd', emptyGroup: false }],
  ['bootstrap', 'ClusterBootstrap', {}],
  ['drill freeze --seconds 1m', 'Drill', { seconds: 60 }],
])('%s starts %s', async (line, machine, input) => {
  expect(await parse(line)).toEqual({ machine, input, run: expect.any(Function) });
});

test('every field of every state machine has an option, or is implied', () => {
  for (const [machine, { fields }] of Object.entries(machineInputs)) {
    const reached = Object.values<Operation>(operations)
      .filter((one) => one.machine === machine)
      .flatMap(({ options, implied }) => [
        ...Object.values(options).flatMap(({ field }) => field ?? []),
        ...Object.keys(implied?.({}, 'etcd') ?? {}),
      ]);
    expectLabelled(new Set(reached), machine).toEqual(new Set(Object.keys(fields())));
  }
});

test.each([
  ['stauts', /Did you mean "status"/],
  ['stop', /upgrade --stop/],
  ['upgrade stop', /upgrade --stop/],
  ['constructor', /is not a command/],
  ['--stack etcd-a status', /Options follow the command/],
  ['upgrade --to 3.6 --dryrun', /Did you mean --dry-run\?/],
  ['status --stak a', /Did you mean --stack\?/],
  ['upgrade 3.7', /^Unexpected argument '3\.7'.* --help' lists the options/],
  ['recover --dry-run true', /^Unexpected argument 'true'/],
  ['logs --tail many', /^--tail is /],
  ['recover --snapshot https://example.com/a', /^--snapshot is /],
  ['migrate', /migrate tls' or '.* migrate regions'/],
  ['migrate region', /Did you mean "regions"/],
  ['upgrade --stop --to 3.6', /omit --to/],
  ['rotate --stop --resume', /omit --resume/],
  ['recover --stop --dry-run', /omit --dry-run/],
  ['rotate', /^--reason is missing/],
  ['rotate --resume --reason other', /omit --reason/],
  ['recover --to 2026-11-31T10:00:00Z', /^--to is "2026-11-31/],
  ['recover --to 2026-11-30T10:00:00Z --revision 3', /^--to and --revision exclude each other/],
  ['recover --revision x', /^--revision is /],
  ['migrate regions --home-members 3', /^--add-region is missing.* or set --leave-region/],
  ['restore --key a --only-missing', /^--only-missing needs --put/],
  ['restore --key a --to a-put-b', /^--to is "a-put-b";/],
  ['restore --snapshot a --key b', /so --key must be omitted/],
  ['restore --snapshot a --out b', /exclude each other/],
  ['backup --dry-run', /Unknown option '--dry-run'/],
  ['list --data a --region eu-west-1', /--region/],
])('%s is refused', (line, why) => expect(parse(line)).rejects.toEqual(refused(why)));

test.each([
  ['--version', /^\d+\.\d+\.\d+\S*\n$/],
  ['-h', /unlock +releases/],
  ['help', /unlock +releases/],
  ['help migrate tls', /--to plain\|both\|tls/],
  ['rotate -h', /--reason TEXT[\s\S]*--drop /],
  ['etcdctl --help', /--member ID/],
])('%s prints a text and succeeds', async (line, text) => {
  const { run } = await parse(line);
  const write = jest.spyOn(process.stdout, 'write').mockReturnValue(true);
  expect(await run()).toBe(0);
  expect(write.mock.calls.join()).toMatch(text);
});

test.each<[OperationName, string, boolean]>([
  ['rotate instances', '--reason r', true],
  ['recover', '--leases keep', true],
  ['migrate tls', '--to tls', true],
  ['migrate tls', '--to both', false],
  ['migrate regions', '--abandon', false],
  ['rotate ca', '--roll-back --drop now', true],
  ['adopt', '--observe 5', false],
  ['adopt', '--resume --confirm etcd', true],
  ['adopt', '--finish', true],
  ['restore', '--key a --put', true],
  ['restore', '--key a --put --only-missing', false],
])('%s %s asks: %s', (name, line, asks) => {
  const { destroys }: Operation = operations[name];
  expect(Boolean(destroys?.(requestOf(name, line.split(' '))?.input ?? {}))).toBe(asks);
});

describe('the environment', () => {
  test('selects the cluster, unless an option does', () => {
    stubVariable('ETCD_APPLIANCE_STACK', 'etcd-orders');
    stubVariable('ETCD_APPLIANCE_DATA', '');
    expect(locationOf({ region: 'eu-west-1' })).toEqual({ stack: 'etcd-orders', profile: null, region: 'eu-west-1' });
    const local = locationOf({ data: defaultDataFolder });
    expect(commandFor(local, 'unlock')).toBe(`npx etcd-appliance unlock --data ${defaultDataFolder}`);
  });

  test('cannot select two', () => {
    stubVariable('ETCD_APPLIANCE_STACK', 'etcd-orders');
    stubVariable('ETCD_APPLIANCE_DATA', 'night');
    expect(() => locationOf({})).toThrow(refused(/ETCD_APPLIANCE_STACK and ETCD_APPLIANCE_DATA/));
  });
});

// The variables are those that npm 11 sets.
describe('an option that npm has kept', () => {
  const options = ['to', 'stack', 'region', 'json', 'prefix', 'yes', 'no-tls', 'local', 'name'];
  const usual = {
    npm_config_prefix: '/usr',
    npm_config_cache: '/tmp',
    npm_config_registry: 'x',
    npm_config_local_prefix: '/',
  };

  test.each([
    [{ npm_config_dry_run: 'true' }, /--dry-run .* has no dry run/],
    [{ npm_config_dryrun: 'true' }, /--dry-run/],
    [{ npm_config_stack: 'etcd-a' }, /--stack .* after --/],
    [{ npm_config_stak: 'etcd-a' }, /--stack/],
    [{ npm_config_token_description: '3.6' }, /--to /],
    [{ npm_config_tls: '' }, /--no-tls/],
  ])('is refused: %j', (kept, why) => {
    expect(() => refuseSwallowed(options, [], { ...usual, ...kept })).toThrow(refused(why));
  });

  test.each([
    [{ npm_config_yes: 'true' }, []],
    [{ npm_config_dry_run: '' }, []],
    [{ npm_config_stack: 'etcd-a' }, ['--stack=etcd-a']],
  ])('is not mistaken: %j %j', (kept, args) => {
    expect(() => refuseSwallowed(options, args, { ...usual, ...kept })).not.toThrow();
  });
});

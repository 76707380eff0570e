/** Ways out as command lines. */
import { expect, test } from '@jest/globals';
import { Fault } from '#model/reports/faults.ts';
import { type MachineName, toAmend, toRun, toStart, type WayOut } from '#model/reports/wayOut.ts';
import { parseCommandLine } from '../../../infra/cli/commands.ts';
import { formatCommand, listCommandWords, listWayLines } from '../../../infra/cli/operations/advice.ts';
import { requestOf } from '../../../infra/cli/operations/request.ts';
import type { Input, OperationName } from '../../../infra/cli/operations/table.ts';
import { commandFor } from '../../../infra/cli/shared/clusterLocation.ts';
import { errorText } from '../../../infra/cli/shared/exit.ts';

const time = '2026-12-17T14:02:10.000Z';
const location = { data: 'night' };
const typed = (command: string, ...options: string[]) => commandFor(location, command, ...options);
const amend = (input: Input, ...omits: string[]) => toAmend('go on', input, { omits });

async function expectCommand(words: readonly string[], line: string): Promise<void> {
  expect(words).toEqual(['etcd-appliance', ...line.split(' ')]);
  await parseCommandLine(words.slice(1));
}

test.each<[MachineName, Input, string]>([
  ['TestRestore', {}, 'test-restore'],
  ['TestRestore', { backup: true }, 'backup'],
  ['Drill', { failure: 'freeze', seconds: 20 }, 'drill freeze --seconds 20'],
  ['ClusterBootstrap', { cluster: 'orders' }, 'bootstrap'],
  ['RecoverCluster', { to: { revision: 7 }, confirm: 'orders' }, 'recover --revision 7'],
  ['RecoverCluster', { stopped: ['a', 'b'], ignore: [], dryRun: false }, 'recover --stopped a,b'],
  ['AdoptCluster', { action: 'adopt', confirm: 'a', emptyGroup: false }, 'adopt --confirm a --no-empty-group'],
  ['RestoreKeys', { prefix: '', to: null, snapshot: false }, 'restore --prefix '],
  ['RestoreKeys', { snapshot: true }, 'restore --snapshot FILE'],
])('%s with %j is %s', (machine, input, line) =>
  expectCommand(listCommandWords(toStart('go on', machine, input)), line),
);

test.each<[OperationName, string, WayOut, string]>([
  [
    'restore',
    '--key a --put --out f --values --json',
    amend({ ignore: ['space'] }),
    '--key a --put --ignore space --out f --values --json',
  ],
  [
    'restore',
    '--snapshot f --ignore replay',
    amend({ ignore: ['replay', 'doubtful'] }),
    '--snapshot f --ignore replay,doubtful',
  ],
  ['recover', '--snapshot etcd.db --yes', amend({ acceptCorrupt: true }), '--snapshot etcd.db --accept-corrupt'],
  ['recover', '--dry-run', amend({ confirm: 'orders' }), '--dry-run --confirm orders'],
  ['recover', '--revision 7', amend({ to: time }), `--to ${time}`],
  ['upgrade', '--to 3.6.17 --v2-api', amend({ ignoreAlarms: true }, 'v2Api'), '--to 3.6.17 --ignore-alarms'],
])('%s %s is amended', (name, line, way, amended) =>
  expectCommand(listCommandWords(way, requestOf(name, line.split(' ')) ?? {}), `${name} ${amended}`),
);

test.each<[OperationName, string, Input, WayOut, string]>([
  ['recover', '--yes', { to: time, confirm: 'orders' }, amend({}, 'to'), ''],
  ['restore', '--watch first --out f', { snapshot: true }, amend({ to: time }), `--snapshot f --to ${time}`],
  ['rotate instances', '--resume', { reason: 'r', Comment: 'x' }, amend({ newImage: true }), '--reason r --new-image'],
  ['drill freeze', '--watch first', { failure: 'freeze' }, amend({ seconds: 20 }), '--seconds 20'],
])('%s %s with the whole input %j is amended', (name, line, input, way, amended) =>
  expectCommand(listCommandWords(way, { ...requestOf(name, line.split(' ')), input }), `${name} ${amended}`.trim()),
);

test.each([
  ['etcd-appliance rotate ca --stop', 'npx etcd-appliance rotate ca --data night --stop'],
  ['etcd-appliance status', 'npx etcd-appliance status --data night'],
  ['etcd-appliance runbook paused', 'npx etcd-appliance runbook paused'],
  ['aws ec2 start-instances', `aws --endpoint-url "\${AWS_ENDPOINT_URL:?}" ec2 start-instances`],
])('%s is printed as %s', (line, printed) =>
  expect(formatCommand(toRun('go on', ...line.split(' ')), typed)).toBe(printed),
);

test('a way out to another region replaces the region of the command', () =>
  expect(commandFor({ stack: 's', profile: null, region: 'eu-west-1' }, 'status', '--region', 'eu-west-2')).toBe(
    'npx etcd-appliance status --stack s --region eu-west-2',
  ));

test('an amendment without its request is not printed', () => expect(listWayLines([amend({})], typed)).toEqual([]));

test('a fault of a command has its ways out as commands for its cluster', () => {
  const fault = new Fault('LockHeld', {
    text: 'it is held',
    ways: [toStart('end it', 'RollingUpgrade', { action: 'abandon' })],
  });
  expect(errorText(Object.assign(fault, { location }))).toMatch(
    /^it is held.*\n.*\n +npx etcd-appliance upgrade --data night --abandon$/,
  );
});

test.each([
  ['the stack a cannot be read: Region is missing', '--region', 'Error'],
  ['Could not load credentials from any providers', '--profile', 'CredentialsProviderError'],
])('the error "%s" of the AWS SDK names %s', (message, option, name) =>
  expect(errorText(Object.assign(new Error(message), { name }))).toContain(option),
);

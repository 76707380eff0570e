/** The ways out that `status` and the page show for the machines that repeat their input. */

import { randomUUID } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { formatFinding } from '#model/reports/findings.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { parseCommandLine } from '../../../../infra/cli/commands.ts';
import type { StatusFacts } from '../../../../infra/cli/status/facts.ts';
import { statusOutcome } from '../../../../infra/cli/status/print/terminalView.ts';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { listAdvisedStarts } from '../../../cluster/support/advisedStarts.ts';
import { agent, healthy, instance } from '../../../infra/cli/status/healthy.ts';
import { showOnPage } from '../../../infra/local/page/statusOnPage.ts';
import { partly } from '../../../partly.ts';

type Input = Record<string, unknown> | undefined;
type More = Partial<StatusFacts>;

function halt(purpose: string, haltedInput: Input, more: More = {}, name = 'tonight'): StatusFacts {
  const holder = `arn:aws:states:r:1:execution:etcd-main-${purpose}:${name}`;
  const lock = { cluster: 'etcd', item: 'lock', token: 5, holder, purpose } as const;
  const halted = { ...(haltedInput && { haltedInput }), ...more.halted };
  return { ...healthy, lock, holderEnded: true, ...more, halted };
}

/** The members list three voters. The group has an instance for each argument. */
const withAgents = (...changes: Partial<Description>[]): More => ({
  group: {
    ...healthy.group,
    instances: changes.map((change, at) => instance(at + 1, { agent: agent(at + 1, change) })),
  },
});
const oneLost = withAgents({}, {});
const alone = withAgents({ answersReads: false });
const foreignMembers = [2, 3].map((at) => ({ id: `${at}`, name: instance(at).instanceId, healthy: true }));
const down = withAgents();

/** Returns the commands that have a line of their own on a terminal. The pipe and the page must advise the same. */
async function listCommands(facts: StatusFacts): Promise<string> {
  const problems = problemsOf(facts);
  const { details = [] } = statusOutcome(facts, problems, (...words) => `$ ${words.join(' ')}`);
  const commands = details.flatMap((line) => /^ +\$ (.*)/.exec(line)?.[1] ?? []);
  const parsed = await Promise.all(commands.map((command) => parseCommandLine(command.split(' '))));
  const starts = parsed.flatMap(({ machine, input = {} }) => (machine ? { machine, input } : []));
  expect(problems.map(formatFinding).flatMap(listAdvisedStarts)).toMatchObject(starts);
  expect(showOnPage(facts).upkeep.lock?.held?.ways?.filter(({ machine }) => machine)).toMatchObject(starts);
  return commands.join(', ');
}

test.each<[NonNullable<StatusFacts['adoption']>, Input, More, string]>([
  ['none', {}, {}, 'adopt --resume, adopt --abandon'],
  [
    'joining',
    { confirm: 'etcd', ignore: ['clients'] },
    {},
    'adopt --resume --ignore clients, adopt --roll-back, adopt --abandon',
  ],
  ['joining', {}, alone, 'adopt --resume, adopt --roll-back, adopt --abandon'],
  ['serving', { action: 'rollBack' }, {}, 'adopt --roll-back, adopt, adopt --abandon'],
  ['removing', { confirm: 'etcd' }, {}, 'adopt --resume, adopt --abandon'],
  ['adopted', { action: 'finish' }, {}, 'adopt --finish, adopt --abandon'],
  ['adopted', {}, alone, 'recover --dry-run'],
  ['leaving', undefined, alone, 'adopt --roll-back, adopt, adopt --abandon'],
  ['releasing', { action: 'resume' }, {}, 'adopt --roll-back, adopt --abandon'],
  ['rolledBack', { action: 'rollBack' }, {}, 'adopt --abandon'],
])('an adoption in the phase %s, with the input %j (%#)', async (adoption, input, more, commands) =>
  expect(await listCommands(halt('AdoptCluster', input, { adoption, ...more }))).toBe(commands),
);

const migrating: More = { halted: partly({ transport: { settled: 'plain', moving: 'tls' } }) };

test.each<[string, Input, More, string]>([
  ['before its record', { to: 'both' }, {}, 'migrate tls --resume, migrate tls --abandon'],
  [
    'whose input is unknown',
    undefined,
    migrating,
    'migrate tls --to tls, migrate tls --to plain, migrate tls --abandon',
  ],
  ['with a lost instance', { to: 'tls' }, oneLost, 'migrate tls --abandon'],
  ['with a lost disk', { to: 'tls' }, withAgents({}, {}, { phase: 'joining' }), 'migrate tls --abandon'],
  ['without a quorum', { to: 'tls' }, alone, 'recover --dry-run'],
])('a migration to TLS %s', async (_, input, more, commands) =>
  expect(await listCommands(halt('MigrateToTls', input, more))).toBe(commands),
);

test.each<[Input, number[], More, string]>([
  [{ sign: 'now', drop: 'now' }, [2, 1], {}, 'rotate ca, rotate ca --roll-back, rotate ca --abandon'],
  [{ pauseBetweenMembersSeconds: 9, drop: 'now' }, [2], {}, 'rotate ca --pause-between-members 9, rotate ca --abandon'],
  [{ action: 'rollBack', drop: 'now' }, [1], {}, 'rotate ca --roll-back, rotate ca --abandon'],
  [{}, [2, 1], oneLost, 'rotate ca --abandon'],
])('a rotation of the CA with %j and the generations %j', async (input, trustedGenerations, more, commands) =>
  expect(await listCommands(halt('RotateCertificateAuthority', input, { trustedGenerations, ...more }))).toBe(commands),
);

const time = '2026-01-01T00:00:00.000Z';

test.each<[Input, More, string]>([
  [
    { reason: '-x', instances: ['i-00000001'], until: time },
    {},
    'rotate instances --reason=-x --instances i-00000001, unlock',
  ],
  [{ reason: 'x' }, withAgents({ answersReads: false, foreignMembers }), 'rotate instances --resume, unlock'],
  [{ reason: 'x' }, alone, 'recover --dry-run'],
])('a rotation of instances with %j (%#)', async (input, more, commands) =>
  expect(await listCommands(halt('RotateInstances', input, more))).toBe(commands),
);

test('Maintenance continues its own rotation', async () =>
  expect(await listCommands(halt('RotateInstances', {}, {}, `maintenance-${randomUUID()}`))).toBe('maintain, unlock'));

const earlier = { to: time, confirm: 'etcd' };

test.each<[string, Input, object | null, More, string]>([
  [
    'keeps its options',
    { stopped: ['old'], ignore: ['space'] },
    {},
    down,
    'recover --stopped old --ignore space, unlock',
  ],
  ['keeps its revision', { to: { revision: 7 } }, { to: { revision: 7 } }, down, 'recover --revision 7, unlock'],
  [
    'keeps its exact time',
    { ...earlier, to: '2025-12-31T23:59:59.000Z' },
    { to: time },
    down,
    `recover --to ${time}, unlock`,
  ],
  ['has not recorded its time', earlier, null, down, `recover --to ${time} --dry-run, unlock`],
  ['would lose new writes', earlier, { to: time }, {}, `recover --to ${time} --dry-run, unlock`],
  ['has lost its new cluster', earlier, { to: time, endedAt: time }, down, 'recover --dry-run, unlock'],
  ['is no longer needed', {}, {}, {}, 'unlock'],
  [
    'waits for its first member',
    {},
    { chosenAt: time, folder: '' },
    { ...down, dormant: partly({ data: {} }) },
    'recover, unlock',
  ],
  ['only has to end', {}, { chosenAt: time }, {}, 'recover, unlock'],
])('a recovery that %s', async (_, input, recorded, more, commands) => {
  const recovering = recorded && { token: 5, to: null, from: null, ...recorded };
  const progress: More = { halted: partly({ recovery: { recovering, dormant: null, archive: null } }) };
  expect(await listCommands(halt('RecoverCluster', input, { ...more, ...progress }))).toBe(commands);
});

/** What the page says about plans and reads, and the commands that it prints. */
import { execFileSync } from 'node:child_process';
import { describe, expect, test } from '@jest/globals';
import type { Plan } from '../../../../infra/cli/shared/form.ts';
import { membersView } from '../../../../infra/local/page/api.ts';
import { markOf, pretty, statusLine } from '../../../../infra/local/page/browser/words.ts';
import { execution, executions } from '../../../../infra/local/page/executions.ts';
import { nestedJson } from '../../../nestedJson.ts';
import { inOrder, machineCalled, member, rehearse } from './rehearsal.ts';

const folder = "/tmp/Ann's $& cluster";
const locationOptions = `--data '/tmp/Ann'\\''s $& cluster'`;
const at = '2026-12-17T10:00:00.000Z';

function open() {
  const rehearsal = rehearse();
  const source = { ...rehearsal.source, locationOptions };
  const view = (machine: string, input: object, output: object) => {
    const arn = rehearsal.start('one', JSON.stringify(input), machineCalled(machine));
    rehearsal.end(arn, 'SUCCEEDED', { output: JSON.stringify(output) });
    return execution(source, arn);
  };
  return { rehearsal, source, view };
}

const wordsOf = (command = ''): string[] =>
  execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n');

describe('a restore of keys', () => {
  test('has a plan that names the overwritten keys, and an undo for its own cluster', async () => {
    const put = { dryRun: true, written: 0, skipped: 0, created: 0, overwritten: 1, differing: ['/a b'] };
    const key = 'etcd-appliance status';
    const { plan } = await open().view('RestoreKeys', { key, put: true, dryRun: true }, { keys: 1, at, put });
    expect(plan?.details?.join('\n')).toContain('/a b');
    expect(wordsOf((plan as Plan).undo[0]).slice(2, 7)).toEqual(['restore', '--data', folder, '--key', key]);
  });

  test.each([
    [{ prefix: '/' }, { keys: 3, at }],
    [
      { prefix: '/', put: 'false' },
      { keys: 0, at },
    ],
    [{ snapshot: true }, { at }],
  ])('with %j does not look like a successful restore', async (input, output) => {
    const view = await open().view('RestoreKeys', input, output);
    expect(markOf(view).status).not.toBe('succeeded');
    expect(view.title).not.toMatch(/restore/i);
    expect(statusLine(view)).toMatch(/^No key was restored/);
  });

  test('that has written its keys has succeeded', async () => {
    const output = { keys: 3, at, put: { written: 3, skipped: 0 } };
    expect(markOf(await open().view('RestoreKeys', { prefix: '/', put: true }, output)).status).toBe('succeeded');
  });
});

describe('the advice of agents and tasks addresses the cluster of the page', () => {
  test.each([
    ['Stop the client, which npx etcd-appliance top shows', `which npx etcd-appliance top ${locationOptions} shows`],
    ['Decide with: etcd-appliance users', `with: npx etcd-appliance users ${locationOptions}`],
    ['run: etcd-appliance recover --snapshot FILE', `npx etcd-appliance recover ${locationOptions} --snapshot FILE`],
    ["run 'adopt --resume'", `run 'npx etcd-appliance adopt ${locationOptions} --resume'`],
    ['Use a release of etcd-appliance that supports it', 'of etcd-appliance that supports it'],
  ])('%s', async (text, printed) => {
    const { rehearsal, source } = open();
    rehearsal.setUpkeep({ ...inOrder, problems: [{ text, heading: 'bootstrap-failed' }] });
    rehearsal.setMembers([member(1, { reasons: [text] })]);
    const arn = rehearsal.start('failed');
    rehearsal.end(arn, 'FAILED', { cause: text });
    const { upkeep, members } = await membersView(source);
    for (const shown of [upkeep.problems[0]?.text, members[0]?.reasons[0], (await execution(source, arn)).cause])
      expect(shown).toContain(printed);
  });
});

test('an execution that the page cannot describe stays in the list, with the others', async () => {
  const { rehearsal, source } = open();
  const stateMachineArn = machineCalled('RestoreKeys');
  rehearsal.end(rehearsal.start('odd', '{}', stateMachineArn), 'SUCCEEDED', { output: '{"put":null}' });
  rehearsal.start('deep', nestedJson.lists(20_000), stateMachineArn);
  rehearsal.start('usual', '{"prefix":"/"}', stateMachineArn);
  expect((await executions(source, stateMachineArn)).map(({ name }) => name)).toEqual(['usual', 'deep', 'odd']);
});

test('deeply nested JSON in a cause is not indented, which would take quadratic space', () => {
  const cause = nestedJson.lists(2_000);
  expect(pretty(cause).length).toBe(cause.length);
});

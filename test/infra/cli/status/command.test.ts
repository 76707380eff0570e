/** What `status` prints in a pipe and on a terminal, for scripted facts. */
import { expect, jest, test } from '@jest/globals';
import type { StatusFacts } from '../../../../infra/cli/status/facts.ts';
import { mockFunctionsOf } from '../../../jest/mocks.ts';
import type { Printed } from '../terminal.ts';
import { agent, healthy, instance } from './healthy.ts';

await mockFunctionsOf(
  import.meta.resolve('../../../../infra/cli/shared/outputs.ts'),
  import.meta.resolve('../../../../infra/cli/status/read/readStatus.ts'),
);
const { withCluster } = await import('../../../../infra/cli/shared/outputs.ts');
const { readStatus } = await import('../../../../infra/cli/status/read/readStatus.ts');
const { runCommand } = await import('../terminal.ts');

function runStatus(facts: Partial<StatusFacts>, where: 'pipe' | 'terminal', place = '--data folder'): Promise<Printed> {
  jest.mocked(withCluster).mockImplementation((_, work) => work({}));
  jest.mocked(readStatus).mockResolvedValue({ ...healthy, ...facts });
  return runCommand(`status ${place}`, where);
}

test('a pipe gets auth, the names of the columns, terminated instances and the result', async () => {
  const instances = [
    instance(1, { agent: agent(1, { auth: { enabled: true, servesV2: false } }) }),
    instance(2, { agent: null, isTerminated: true }),
  ];
  const facts = { group: { ...healthy.group, instances } };
  const { stdout, lastLine } = await runStatus(facts, 'pipe');
  expect(stdout).toMatch(/^Auth +on/m);
  expect(stdout).toMatch(/instance\W+zone\W+address/);
  expect(stdout).toContain(`\nTerminated ${instance(2).instanceId}\n`);
  expect(lastLine).toMatch(/^Found \d problems/);
  expect(stdout).toContain(`\n${(await runStatus(facts, 'terminal')).lastLine}\n`);
});

test.each(['terminal', 'pipe'] as const)(
  'a %s is not told to advertise the names of a local cluster',
  async (where) => {
    const onAws = { advertiseNames: false };
    const instances = [1, 2, 3].map((number) => instance(number, { address: `127.0.1.${number}` }));
    const local = { ...onAws, group: { ...healthy.group, instances } };
    expect((await runStatus(local, where)).text).not.toContain('advertiseNames');
    expect((await runStatus(onAws, where, '--stack etcd-orders')).text).toContain('advertiseNames');
  },
);

test('a prefix that is probably not meant is a warning on standard error, and no problem', async () => {
  const { code, stdout, stderr } = await runStatus({ unlikelyPrefixes: ['the prefix /shop/*'] }, 'pipe');
  expect([code, stdout]).toEqual([0, (await runStatus({}, 'pipe')).stdout]);
  expect(stderr).toContain('/shop/*');
});

test.each(['pipe', 'terminal'] as const)(
  'alarms, read or not, are shown in a %s and keep the exit code',
  async (where) => {
    const on = [{ id: 'DiskSlow', name: 'n', problem: 'a disk is slow', heading: 'slow-disk', since: healthy.at }];
    const { code, text } = await runStatus(
      { alarms: { on, unread: [{ region: 'eu-west-2', reason: 'denied' }] } },
      where,
    );
    expect(code).toBe(0);
    expect(text).toMatch(/DiskSlow.*a disk is slow.*slow-disk/s);
    expect(text).toMatch(/eu-west-2.*denied/);
  },
);

test('--json has the verdict and the voters beside its earlier fields', async () => {
  const { code, stdout } = await runStatus({}, 'terminal', '--data folder --json --verbose');
  const voters = healthy.group.instances.map(({ instanceId, zone }) => ({ name: instanceId, zone, state: 'up' }));
  expect(code).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({
    ...healthy,
    ok: true,
    serves: true,
    brokenLinks: [],
    voters,
    verdict: { level: 'healthy' },
  });
});

test.each(['pipe', 'terminal'] as const)('a %s is not told "no problems" beside an alarm that fires', async (where) => {
  const on = [{ id: 'QuorumAtRisk', name: 'n', problem: 'at risk', heading: 'quorum-at-risk', since: healthy.at }];
  const { code, stdout } = await runStatus({ alarms: { on, unread: [] }, advertiseNames: false }, where);
  expect(stdout).not.toMatch(/no problem/i);
  expect(stdout).toMatch(/^Healthy: clients are served.*QuorumAtRisk/m);
  expect(code).toBe(0);
});

test('--json has the code and the ways of each problem and warning', async () => {
  const facts = { adoption: 'joining', advertiseNames: false } as const;
  const { problems, warnings } = JSON.parse((await runStatus(facts, 'pipe', '--data folder --json')).stdout);
  const ways = [{ machine: 'AdoptCluster', command: expect.stringMatching(/ adopt .*--resume$/) }];
  expect(problems).toMatchObject([{ code: 'adoption-pending', heading: 'adoption-pending', ways }]);
  expect(warnings).toMatchObject([{ code: 'names-not-advertised', page: expect.stringMatching(/^docs/), ways: [] }]);
});

test.each(['pipe', 'terminal'] as const)('a %s gets a way out as a command on a line of its own', async (where) => {
  const { stdout } = await runStatus({ adoption: 'joining' }, where);
  expect(stdout).toMatch(/^ +npx etcd-appliance adopt --data \S*folder --resume$/m);
});

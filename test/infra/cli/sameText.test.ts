/** Each operation prints one text on a terminal and in a pipe. Step Functions is scripted. */
import { Readable } from 'node:stream';
import { S3Client } from '@aws-sdk/client-s3';
import { SFNClient } from '@aws-sdk/client-sfn';
import { afterEach, expect, jest, test } from '@jest/globals';
import { measurementNames } from '#model/reports/drillMeasures.ts';
import { toAmend, toStart } from '#model/reports/wayOut.ts';
import { mockFunctionsOf } from '../../jest/mocks.ts';

await mockFunctionsOf(
  import.meta.resolve('../../../infra/cli/shared/outputs.ts'),
  import.meta.resolve('../../../tasks/aws/record.ts'),
  import.meta.resolve('../../../tasks/cluster/readPauses.ts'),
);
const { operations } = await import('../../../infra/cli/operations/table.ts');
const { output, withCluster } = await import('../../../infra/cli/shared/outputs.ts');
const { readItem } = await import('../../../tasks/aws/record.ts');
const { readPauseWarnings } = await import('../../../tasks/cluster/readPauses.ts');
const { runCommand } = await import('./terminal.ts');
const { plan: upgradePlan } = await import('./upgrade/simulatedUpgrade.ts');

afterEach(() => void jest.restoreAllMocks());

const time = '2026-12-17T14:02:10.000Z';
const machineArn = 'arn:aws:states:eu-west-1:123456789012:stateMachine:etcd-orders-Machine';
const outputs = Object.fromEntries(Object.values(operations).map(({ machine }) => [`${machine}Arn`, machineArn]));

interface Script {
  readonly plan?: object | undefined;
  /** The last state, and its input. */
  readonly last: readonly [name: string, input: object];
  readonly described: object;
}

function useScript({ plan, last: [name, input], described }: Script): void {
  const planned = JSON.stringify(plan && 'pending' in plan ? { next: { report: plan } } : { plan });
  const events = [
    {
      type: 'TaskStateExited',
      stateExitedEventDetails: { name: plan ? 'Plan the upgrade' : 'Check', output: planned },
    },
    { type: 'PassStateEntered', stateEnteredEventDetails: { name, input: JSON.stringify(input) } },
  ].map((event, at) => ({ ...event, id: at + 1, timestamp: new Date(time) }));
  const execution = { executionArn: 'arn:first', startDate: new Date(time), ...described };
  jest
    .spyOn(SFNClient.prototype, 'send')
    .mockImplementation(async () => ({ ...execution, events: events.toReversed() }));
  jest.spyOn(S3Client.prototype, 'send').mockImplementation(async () => ({ Body: Readable.from([]) }));
  jest.mocked(withCluster).mockImplementation((_, work) => work(outputs));
  jest.mocked(output).mockImplementation((_, name) => outputs[name] ?? 'orders');
  jest.mocked(readItem).mockResolvedValue(null);
  jest.mocked(readPauseWarnings).mockResolvedValue([]);
}

/** Returns the text of a command, which is the same in both places, apart from its progress and its line breaks. */
async function printInBoth(line: string, exitCode: number): Promise<string> {
  const texts: string[] = [];
  for (const where of ['terminal', 'pipe'] as const) {
    const { code, stdout, stderr } = await runCommand(line, where);
    const printed = line.startsWith('restore') && where === 'pipe' ? stderr : stdout;
    const lines = printed.replaceAll('\r\x1b[2K', '').split('\n');
    const isProgress = (one: string) => /^ +\d+:\d\d {2}|Ctrl-C stops/.test(one);
    texts.push(`${code} ${lines.filter((one) => !isProgress(one)).join(' ')}`.replaceAll(/\s+/g, ' ').trim());
  }
  expect(texts).toEqual([expect.stringMatching(`^${exitCode} `), texts[0]]);
  return texts[0] ?? '';
}

const cluster = 'orders';
const none = { count: 0, first: [] };
const regions = { home: 'eu-west-1', second: 'eu-west-2', from: { home: 3, second: 0 }, to: { home: 3, second: 2 } };
const maintenance = { pending: [], steps: ['replace i-1: old image'], waitsFor: [] };
const tested = { backup: { key: 'base/1' }, tested: { state: time, base: 'base/1', revision: 7, hashIsEqual: true } };
const byMeasure = (value: unknown) => Object.fromEntries(measurementNames.map((name) => [name, value]));
const drill = { failure: 'crash', member: 'i-1', alarms: [], steps: [], limits: byMeasure(10) };
const measurements = byMeasure({ seconds: 1, limitSeconds: 10, isMet: true });
const passed = { ...drill, verdict: 'passed', causedAt: time, problems: [], measurements };

const cases: readonly (readonly [line: string, plan: object | undefined, report: object, result: string])[] = [
  ['upgrade --to 3.6.17', upgradePlan, {}, 'Upgraded'],
  ['restore --key a --put', undefined, { keys: 1, at: time, put: { written: 1, skipped: 0 } }, 'Restored'],
  [
    'rotate instances --reason r',
    { order: [], alreadyReplaced: [] },
    { replaced: [], beganAt: time, endedAt: time },
    'Replaced',
  ],
  ['maintain', maintenance, { ...maintenance, steps: [] }, 'Nothing to do'],
  [
    'rotate ca',
    { wanted: 2, steps: [], clients: { withoutNewAuthority: none, withOldCertificate: none } },
    {},
    'Rotated',
  ],
  [
    `recover --to ${time}`,
    { to: time, from: null, members: ['i-1'], steps: [], laterWrites: 400 },
    { source: 'archive', to: time, stored: [], laterWrites: 422 },
    'dropped 422 later writes. Restart The API servers',
  ],
  ['backup', undefined, tested, 'Backed up'],
  ['test-restore', undefined, { ...tested, backup: {} }, 'Tested: '],
  ['drill crash', drill, passed, 'Passed'],
  ['drill freeze', drill, passed, 'Passed'],
  ['drill terminate', drill, passed, 'Passed'],
  ['bootstrap', undefined, { etcdVersion: '3.6.17', members: ['i-1'] }, 'Ready'],
  ['migrate tls --to both', { from: 'plain', to: 'both', steps: ['restart'] }, { to: 'both' }, 'plain HTTP and TLS'],
  ['migrate regions --resume', { ...regions, steps: [], losses: [] }, { ...regions, next: [] }, 'Moved'],
  ['adopt', { steps: [] }, { phase: 'serving', oldMembers: [], inUse: [], next: [] }, 'Joined'],
];

test('every operation has a case', () =>
  expect(Object.keys(operations).filter((name) => !cases.some(([line]) => line.startsWith(name)))).toEqual([]));

test.each(cases)(
  '%s --yes prints its plan and its result, each with its ways out',
  async (line, plan, report, result) => {
    const ofPlan = { cluster, warnings: ['only the plan says this'], ways: [toStart('test', 'TestRestore')] };
    const whole = { cluster, ...report, ways: [toStart('back up', 'TestRestore', { backup: true })] };
    const described = { status: 'SUCCEEDED', output: JSON.stringify(whole) };
    useScript({ plan: plan && { ...plan, ...ofPlan }, last: ['Cluster upgraded', { report: whole }], described });
    const text = await printInBoth(`${line} --yes`, 0);
    expect(text).toMatch(/To back up: npx etcd-appliance backup /);
    expect(text).toContain(result);
    if (plan) expect(text).toMatch(/^0 Plan: .*To test: npx etcd-appliance test-restore .* Undo /);
    if (plan) expect(text).toContain('Only the plan says this');
  },
);

const refusal = {
  error: 'PreflightFailed',
  code: 'preflight-failed',
  text: 'it is too early',
  cause: 'for the console',
};

function useRefusal(way: object, input: object = {}): void {
  const described = { status: 'FAILED', error: refusal.error, cause: refusal.cause, input: JSON.stringify(input) };
  useScript({ last: ['Upgrade refused', { explanation: { ...refusal, ways: [way] } }], described });
}

test.each(cases.map(([line]) => line))(
  '%s prints its refusal with the whole command, and its code in JSON',
  async (line) => {
    useRefusal(toAmend('try again', {}));
    const text = await printInBoth(`${line} --yes`, 1);
    expect(text).toContain(
      `It is too early. Runbook npx etcd-appliance runbook preflight-failed To try again: npx etcd-appliance ${line} `,
    );
    expect(text).not.toContain('--yes');
    const json = JSON.parse((await runCommand(`${line} --yes --json`, 'pipe')).stdout);
    expect(json.failure ?? json).toMatchObject({ code: refusal.code });
  },
);

test('after --watch, a way out amends the input of that execution', async () => {
  useRefusal(toAmend('restore it anyway', { ignore: ['space'] }), { to: '10m ago', confirm: cluster, Comment: '' });
  expect(await printInBoth('recover --watch first', 1)).toContain(
    'recover --to 2026-12-17T13:52:10.000Z --ignore space ',
  );
});

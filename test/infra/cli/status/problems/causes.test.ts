/** The diagnosis depends on the codes of reasons. */

import { describe, expect, test } from '@jest/globals';
import type { ReasonCode } from '#model/reports/reasons.ts';
import type { Aws } from '../../../../../agent/clients/aws/aws.ts';
import type { Identity } from '../../../../../agent/clients/aws/identity.ts';
import { createRecord } from '../../../../../agent/clients/aws/record.ts';
import { requireSuccess } from '../../../../../agent/clients/etcd/etcdAnswers.ts';
import { createHousekeeping } from '../../../../../agent/duties/membership/housekeeping.ts';
import { join } from '../../../../../agent/duties/membership/join.ts';
import { createClusterView } from '../../../../../agent/duties/runtime/view/clusterView.ts';
import { shareRegions } from '../../../../../agent/duties/runtime/view/shareRegions.ts';
import type { Description } from '../../../../../agent/protocol.ts';
import type { StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { memberView } from '../../../../../infra/local/page/members.ts';
import { contextWith } from '../../../../agent/duties/context.ts';
import { freeTurns } from '../../../../agent/duties/freeTurns.ts';
import { partly } from '../../../../partly.ts';
import { agent, healthy, instance } from '../healthy.ts';

/** Returns the headings of the problems of a cluster whose agents all report the same. */
function headingsOf(reported: Partial<Description>, facts: Partial<StatusFacts> = {}): readonly string[] {
  const instances = [1, 2, 3].map((number) =>
    instance(number, { agent: agent(number, { answersReads: true, ...reported }) }),
  );
  const problems = problemsOf({ ...healthy, group: { ...healthy.group, instances }, ...facts });
  return [...new Set(problems.map(({ heading }) => heading))];
}

const ill = (code: ReasonCode, text = 'reworded') =>
  ({ health: { verdict: 'unhealthy', reasons: [text], codes: [code] } }) as const;
const ended = { text: 'reworded', heading: 'certificates-not-renewed', code: 'certificatesEnded' } as const;
const operating: Partial<StatusFacts> = {
  lock: { cluster: 'etcd', item: 'lock', token: 5, holder: 'arn:x', leaseUntilMs: Date.parse(healthy.at) + 1 },
};

test.each<[string, Partial<Description>, readonly string[]]>([
  ['NOSPACE', ill('alarm:NOSPACE'), ['no-space']],
  ['CORRUPT', ill('alarm:CORRUPT'), ['data-marked-as-corrupt']],
  ['a rejected agent', ill('authRejected'), ['agents-without-etcd-user']],
  ['no leader', { ...ill('noLeader'), member: null, answersReads: false, seesNoLeader: true }, ['no-leader']],
  [
    'ended certificates',
    { ...ill('tlsFailed'), member: null, answersReads: false, problems: [ended] },
    ['certificates-not-renewed'],
  ],
  ['another reason with misleading words', ill('other', 'auth is on, alarm NOSPACE'), ['member-not-healthy']],
])('%s is diagnosed by its code', (_, reported, headings) => {
  expect(headingsOf(reported)).toEqual(headings);
});

test('the page shows an alarm by its code', () => {
  const place = { instanceId: 'i-1', zone: 'a', address: '10.0.0.1', state: 'running' };
  expect(memberView(place, agent(1, ill('alarm:NOSPACE'))).alarms).toEqual(['NOSPACE']);
});

test('a request that etcd rejects for a missing user has its code', () => {
  const answer = { status: 400, headers: {}, body: '{"message":"etcdserver: user name is empty"}' };
  expect(() => requireSuccess(answer, 'read')).toThrow(expect.objectContaining({ reasonCode: 'authRejected' }));
});

/** Returns what a new instance reports after its first attempt to join. */
async function joining(record: object): Promise<Partial<Description>> {
  let reported = {};
  const enter = (phase: string, reason: string, code?: string) => {
    reported = { phase, reason, code };
  };
  const clock = { sleep: () => Promise.reject(new Error('it waits')) };
  await expect(join(contextWith({ record, enter, clock, identity: {} }), 'plain', async () => {})).rejects.toThrow(
    'it waits',
  );
  return reported;
}

test('waiting for a running operation is no problem', async () => {
  const reported = await joining({ lock: async () => operating.lock, dormant: async () => null });
  expect(headingsOf({ ...reported, reason: 'reworded' }, operating)).toEqual([]);
  expect(headingsOf({ ...reported, code: 'other' }, operating)).toEqual(['member-waiting-to-join']);
});

describe('while calls to DynamoDB fail', () => {
  const aws = { nowMs: () => 0, call: () => Promise.reject(new Error('slow down')) };
  const record = createRecord(partly<Aws>(aws), partly<Identity>({ cluster: 'etcd', table: 'etcd' }));
  const parts = contextWith({ record, identity: {} });

  test('the agents report one problem, which explains why instances wait', async () => {
    const { round } = await createHousekeeping(parts).round();
    expect(headingsOf({ ...(await joining(record)), housekeeping: round })).toEqual(['record-unreachable']);
  });

  test('the view of the cluster and a write have the code', async () => {
    const read = createClusterView(parts, shareRegions(parts), freeTurns(), () => 'plain');
    expect(await read()).toMatchObject({ state: null, code: 'recordUnreachable' });
    await expect(record.noteLeaving()).rejects.toMatchObject({ reasonCode: 'recordUnreachable' });
  });
});

/** `etcd-appliance users` against the local AWS. The test writes the item as the leader's agent does. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, jest, test } from '@jest/globals';
import { buildAuthHead, nameAuthPart } from '#model/users/splitAuth.ts';
import { packAuthLists } from '../../../../agent/host/authParts.ts';
import { parse } from '../../../../infra/cli/users/command.ts';
import { newFolder } from '../../../folders.ts';
import { waitFor } from '../../../jest/time.ts';
import { items, localAws, record, useLocalCluster } from '../../../tasks/localCluster.ts';

useLocalCluster();
const noted = { revision: '9', entries: [], unaccepted: [{ kind: 'added', user: 'app', role: 'root' }] } as const;
const auth = { token: 7, hasBeenOn: true, created: [], noted };
let data: string;

beforeEach(() => {
  data = newFolder();
  const { endpoint: awsEndpoint, credentials, context } = localAws;
  const outputs = { ClusterName: 'etcd', TableName: 'etcd-etcd', GroupName: 'etcd-etcd', DocumentName: 'agent' };
  writeFileSync(
    join(data, 'endpoints.json'),
    JSON.stringify({ awsEndpoint, credentials, region: context.region, outputs }),
  );
  jest.spyOn(process.stderr, 'write').mockReturnValue(true);
});

async function run(...args: string[]) {
  const write = jest.spyOn(process.stdout, 'write').mockReturnValue(true);
  const code = await parse(['--data', data, ...args]).run();
  return { code, text: write.mock.calls.map(([text]) => text).join('') };
}

const audited = async () => (await items('audit#')).map(({ what }) => String(what).split(' ')[0]);

/** Until the agent answers, the audit trail has only the request. */
async function answerAcceptance(item: object): Promise<void> {
  await waitFor(async () => expect((await items('auth'))[0]?.accepted).toBe(true), { timeout: 20_000 });
  await waitFor(async () => expect(await audited()).toEqual(['requested']));
  await record({ auth: { ...item, token: 9 } });
}

test.each([
  ['differences', { auth }, 1, /the user app has the role root.* users .*--accept 7/s],
  ['none', { auth: { ...auth, noted: { ...noted, unaccepted: [] } } }, 0, /Nothing is left/],
  ['an outdated list', { auth: { ...auth, distrust: 'wasOff' } }, 1, /have not checked/],
  ['no note', { settings: {} }, 0, /nothing to accept/],
])('with %s', async (_what, written, code, text) => {
  await record(written);
  expect(await run()).toEqual({ code, text: expect.stringMatching(text) });
});

test('a list is accepted once an agent has confirmed it, and the audit trail has it', async () => {
  await record({ auth });
  const confirmed = { ...auth, noted: { ...noted, unaccepted: [] } };
  const [result] = await Promise.all([run('--accept', '7', '--reason', 'ticket 7'), answerAcceptance(confirmed)]);
  expect(result.code).toBe(0);
  const entry = { why: 'ticket 7', before: 'the user app has the role root' };
  // Both can have the same time.
  const trail = (await items('audit#')).toSorted((a, b) => String(a.what).localeCompare(String(b.what)));
  expect(trail).toMatchObject([
    { ...entry, what: expect.stringMatching(/^accepted/) },
    { ...entry, what: expect.stringMatching(/^requested/) },
  ]);
});

test('it is not accepted if the agent finds that the users have changed', async () => {
  await record({ auth });
  const [result] = await Promise.all([run('--accept', '7', '--json'), answerAcceptance(auth)]);
  expect([result.code, JSON.parse(result.text)]).toMatchObject([1, { number: 9, differences: noted.unaccepted }]);
  expect(await audited()).toEqual(['requested']);
});

test('an older list is not accepted', async () => {
  await record({ auth });
  await expect(run('--accept', '6')).rejects.toThrow('not the current one');
  expect(await items('auth')).toMatchObject([{ token: 7 }]);
});

test.each([
  [['--accept', 'all'], "--accept is 'all'; allowed"],
  [['--reason', 'why'], '--reason needs --accept'],
])('%j is refused', (args, message) => {
  expect(() => parse(args)).toThrow(message);
});

test('the declared users are listed on standard error', async () => {
  await record({ settings: { users: { shop: { readWrite: ['/shop/'] } } } });
  expect((await run()).text).not.toContain('shop');
  expect(jest.mocked(process.stderr.write).mock.calls.join()).toMatch(/shop .*\/shop\//);
});

test('a list in parts is shown, and its acceptance leaves it in parts', async () => {
  const { sha256, contents } = packAuthLists(auth);
  const head = buildAuthHead(auth, { slot: 0, count: 1, sha256 });
  await record({ auth: head, [nameAuthPart(0, 0)]: { content: contents[0] } });
  expect(await run()).toEqual({ code: 1, text: expect.stringContaining('the user app has the role root') });
  const accepting = run('--accept', '7');
  await waitFor(async () => expect((await items('auth'))[0]).toMatchObject({ accepted: true, noted: head.noted }), {
    timeout: 20_000,
  });
  await answerAcceptance({ ...auth, noted: { ...noted, unaccepted: [] } });
  expect((await accepting).code).toBe(0);
});

import { expect, test } from '@jest/globals';
import type { CertifiedClient } from '#model/security/clientCertificates.ts';
import { type AuthPlanFacts, planAuth } from '../../../../tasks/recovery/decide/authPlan.ts';
import { toStepFields } from '../../../../tasks/recovery/decide/steps.ts';
import { type Partly, partly } from '../../../partly.ts';

const certified = (name: string, isValid = true) =>
  partly<CertifiedClient>({ name, validWithCommonName: isValid, validForGateway: false });
const users = new Map([
  ['former', ['etcd-appliance:created', 'etcd-appliance:user:former']],
  ['shop', ['etcd-appliance:created', 'etcd-appliance:user:shop']],
  ['backup', ['readers']],
]);

function planOf(more: Partly<AuthPlanFacts> = {}) {
  const usual = partly<AuthPlanFacts>({
    settings: { auth: true, users: { shop: {}, kube: {} } },
    auth: { hasBeenOn: true, created: ['former', 'shop', 'kube'] },
    bootstrap: { members: [{ peerUrl: 'https://10.0.0.1:2380' }] },
    access: null,
    transport: null,
    clients: [...['shop', 'backup', 'billing', 'root'].map((name) => certified(name)), certified('ended', false)],
    outlook: { etcdVersions: ['3.5.36'], users },
    file: null,
  });
  const plan = planAuth({ ...usual, ...partly<AuthPlanFacts>(more) });
  return { ...plan, steps: toStepFields(plan.steps).steps };
}

test('names the users that will exist, and the clients without one', () => {
  expect(planOf()).toEqual({
    steps: [
      expect.stringMatching(/will exist: backup, etcd-appliance-agent, kube, root, shop\.$/),
      expect.stringMatching(/made by hand.*: backup\.$/),
      expect.stringMatching(/locked out: billing, former\.$/),
    ],
    warnings: [],
  });
});

test('claims nothing about what was not read', () => {
  expect(planOf({ outlook: { etcdVersions: [] } }).steps).toEqual([
    expect.stringMatching(/kube, root, shop, and those of the data that were made by hand/),
    expect.stringMatching(/locked out, unless .*: backup, billing\.$/),
  ]);
  expect(planOf({ clients: null }).steps.at(-1)).toContain('could not be read');
});

test.each<[Partly<AuthPlanFacts>, string]>([
  [{ outlook: { etcdVersions: ['3.4.15'] } }, '3.4.15'],
  [{ transport: { settled: 'plain' } }, 'without TLS'],
])('warns if auth cannot be on: %j', (facts, reason) => {
  const warning = expect.stringMatching(`${reason}.*full access`);
  expect(planOf(facts)).toEqual({ steps: [warning], warnings: [warning] });
});

test.each<[string, Partly<AuthPlanFacts>, boolean]>([
  ['that has had auth on', {}, true],
  [
    'that was created with auth',
    { auth: null, bootstrap: { withAuth: true, members: [{ peerUrl: 'https://' }] } },
    true,
  ],
  ['whose auth still waits', { auth: null }, false],
  ['without the setting', { settings: {} }, false],
  ['with the setting false', { settings: { auth: false } }, false],
])('a file without auth in a cluster %s', (_, facts, isSecured) => {
  const [first] = planOf({ ...facts, file: { hasAuth: false } }).steps;
  expect(first).toContain(isSecured ? 'Turn auth on' : 'serves without auth');
  expect(planOf(facts).steps.length > 0).toBe(isSecured);
});

test('auth that is on by hand stays on, and the plan names who loses a role or lacks a user', () => {
  const entries = [{ user: 'shop' }, { user: 'later' }];
  const auth = { created: [], noted: { entries, unaccepted: [] } };
  const outlook = {
    etcdVersions: ['3.6.17'],
    users: new Map([
      ['shop', []],
      ['former', ['root']],
    ]),
  };
  const { steps } = planOf({ settings: {}, access: { isAuthOn: true }, auth, outlook, clients: [] });
  expect(steps).toEqual(
    expect.arrayContaining([
      expect.stringContaining('Turn auth on'),
      expect.stringMatching(/no access until you accept them.*: former\.$/),
      expect.stringMatching(/locked out: later\.$/),
    ]),
  );
});

test.each([
  ['3.4.15', true, true],
  ['3.4.15', false, false],
  ['3.6.17', true, false],
])('with auth on, data of etcd %s (of the archive: %s) needs a confirmation: %s', (version, isOfArchive, isNeeded) => {
  const plan = planOf({ settings: {}, access: { isAuthOn: true }, outlook: { etcdVersions: [version], isOfArchive } });
  expect('reopens' in plan).toBe(isNeeded);
});

test('warns of data whose release ignores revoked certificates', () => {
  const facts = { settings: {}, outlook: { etcdVersions: ['3.2.32'] } };
  expect(planOf({ ...facts, hasRevocations: true }).warnings).toEqual([expect.stringContaining('3.2.32')]);
  expect(planOf(facts).warnings).toEqual([]);
});

test('the plan stays small with 10,000 users, also if some have very long names', () => {
  const names = Array.from({ length: 10_000 }, (_, index) =>
    index < 50 ? `a${index}`.repeat(5_000) : `user-${index}`,
  );
  const plan = planOf({ outlook: { etcdVersions: [], users: new Map(names.map((name) => [name, []])) } });
  expect(JSON.stringify(plan).length).toBeLessThan(32_768);
  expect(plan.steps[1]).toMatch(/made by hand.* and 99\d\d more/);
});

import { expect, test } from '@jest/globals';
import type { MemberSpec } from '#model/process/arguments.ts';
import type { TransportMode } from '#model/record/start.ts';
import { reconfigureMember } from '../../../agent/commands/reconfigureMember.ts';
import { elapsedMs, inFakeTime } from '../../fakes/time.ts';
import { partly } from '../../partly.ts';
import { failing } from './fakeMember.ts';
import { fault, older, running, specOf } from './upgradeWorld.ts';

const files = { server: {}, peer: {} };
const both = partly<MemberSpec>({ ...specOf(older), tls: files, alsoPlain: true });
const security = { trusted: ['a'], issuer: 'a' };

interface Given {
  readonly spec?: MemberSpec | null;
  readonly token?: number;
  /** The certificates that `obtain` writes. etcd was started with `old`. */
  readonly obtains?: string;
  readonly transport?: object;
}

async function reconfigured(
  transport: TransportMode,
  { spec = both, token = 7, obtains = 'old', ...given }: Given = {},
) {
  const { context, events } = running(older, { token });
  if (spec === null) context.disk.member = () => null;
  else context.disk.keepMember(spec);
  const onDisk = () => (events.includes('obtain') ? obtains : 'old');
  Object.assign(context.transport, {
    files,
    obtain: async () => void events.push('obtain'),
    read: () => ({ started: events.includes(older) ? onDisk() : 'old', onDisk: onDisk() }),
    present: () => void events.push('present'),
    isShown: async () => transport !== 'plain',
    ...given.transport,
  });
  // A plain member reads no certificates.
  if (transport === 'plain') context.transport.read = () => ({ started: null, onDisk: 'old' });
  const input = { transport, ...security, timeoutMs: 5_000 };
  return { ...(await inFakeTime(() => reconfigureMember(input, context))), events };
}

const restart = ['drain', older, 'undrain', 'present'];

test.each<[string, TransportMode, Given, string[], number]>([
  ['gets certificates before it restarts with TLS', 'both', { spec: specOf(older) }, ['obtain', ...restart], 800],
  ['restarts for files that etcd reads at its start', 'both', { obtains: 'new' }, ['obtain', ...restart], 800],
  ['does not restart for other files', 'both', {}, ['obtain', 'undrain', 'present'], 0],
  ['needs no certificates for plain HTTP', 'plain', {}, restart, 800],
])('a member %s', async (_, transport, given, events, ms) => {
  const result = { member: 'i-1', transport, ...security, downMs: ms, waitedMs: ms };
  expect(await reconfigured(transport, given)).toEqual({ ...result, ms, events });
});

test.each<[string, Given, object]>([
  ['without a member', { spec: null }, fault('CommandFailed', 'i-1 is not a member')],
  ['without the lock', { token: 8 }, fault('StaleToken', 'current token 8')],
  ['without certificates', { transport: { obtain: failing('denied') } }, fault('CertificatesNotIssued', ': denied')],
])('nothing changes %s', async (_, given, outcome) => {
  expect(await reconfigured('tls', given)).toMatchObject({ ...outcome, events: [] });
});

test.each([
  [10_000, { member: 'i-1' }],
  [11_000, fault('MemberNotUpgraded', 'etcd on i-1 does not serve its new certificate')],
])('etcd has 10 s to serve its new certificate: it takes %i ms', async (ms, outcome) => {
  const transport = { isShown: async () => elapsedMs() >= ms };
  expect(await reconfigured('both', { transport })).toMatchObject({ ...outcome, ms: 10_000 });
});

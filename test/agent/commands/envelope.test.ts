import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { parseEnvelope } from '../../../agent/commands/envelope.ts';
import { encodeCommand } from '../../../agent/protocol.ts';

const encode = (value: unknown) => Buffer.from(JSON.stringify(value)).toString('base64');
/** Limits the time on a slow machine. */
const bounded = { plugins: [fc.interruptAfterTimeLimit(10_000)] };

/** The JSON with one value replaced, under any key, also an own `__proto__`. */
function replaced(json: string, path: readonly string[], value: unknown): string {
  const mark = '"<here>"';
  const [outer = '', inner] = path;
  const object = JSON.parse(json) as Record<string, Record<string, unknown>>;
  const define = (target: object, key: string) =>
    Object.defineProperty(target, key, { value: '<here>', enumerable: true, configurable: true, writable: true });
  if (inner === undefined) define(object, outer);
  else define(object[outer] ?? {}, inner);
  return JSON.stringify(object).replace(mark, () => JSON.stringify(value));
}

function outcomeOf(payload: string): unknown {
  try {
    return parseEnvelope(payload);
  } catch (error) {
    return error;
  }
}

const describeCommand = { command: 'describe', id: 'run/describe/i-1/1', input: {} } as const;
const awaiting = {
  command: 'awaitHealthy',
  id: 'run/awaitHealthy/i-1/1',
  taskToken: 'AQ',
  heartbeatSeconds: 10,
  fencingToken: 3,
  input: { members: ['i-1'], etcdVersion: '3.5.36', timeoutMs: 1000 },
} as const;

const withInput = (command: { readonly input: object }, changes: object) => ({
  ...command,
  input: { ...command.input, ...changes },
});

describe('a command', () => {
  const newMember = {
    ...awaiting,
    command: 'awaitNewMember',
    input: { knownMembers: ['i-1', 'i-2'], timeoutMs: 1000 },
  } as const;
  const upgrading = {
    ...awaiting,
    command: 'upgradeMember',
    input: { version: '3.5.36', snapshotCount: 0, v2Api: false, timeoutMs: 1000 },
  } as const;
  const memberGone = { ...awaiting, command: 'awaitMemberGone', input: { name: 'i-1', timeoutMs: 1000 } } as const;

  const reconfiguring = {
    ...awaiting,
    command: 'reconfigureMember',
    input: { transport: 'tls', trusted: ['a'.repeat(64)], issuer: '', timeoutMs: 1000 },
  } as const;

  test.each([describeCommand, awaiting, newMember, memberGone, upgrading, reconfiguring])(
    'is decoded as it was encoded: %j',
    (command) => {
      expect(parseEnvelope(encodeCommand(command))).toEqual(command);
    },
  );

  test.each<[string, unknown, string]>([
    ['no JSON', Buffer.from('hello!').toString('base64'), 'the payload is not valid JSON'],
    ['no base64', '{"command":1}', 'the payload is not base64 of 1 to 16384 characters'],
    ['nothing', '', 'the payload is not base64'],
    ['too much', 'A'.repeat(16_388), 'the payload is not base64 of 1 to 16384 characters'],
    ['shell', '$(reboot)', 'the payload is not base64'],
    [
      'an unknown verb',
      encode({ ...describeCommand, command: 'destroy' }),
      'command is "destroy"; allowed: describe, awaitHealthy, awaitNewMember, awaitMemberGone, pause, survey, installRelease',
    ],
    ['no verb', encode({ id: 'a', input: {} }), 'command'],
    ['no id', encode({ command: 'describe', input: {} }), 'the command lacks the field id'],
    ['an odd id', encode({ ...describeCommand, id: 'a b' }), 'id is "a b"; allowed: up to 300 letters'],
    ['an unknown field', encode({ ...describeCommand, force: true }), 'the command has an unknown field force'],
    [
      'an unknown input',
      encode({ ...describeCommand, input: { all: 1 } }),
      'the command has an unknown field input.all',
    ],
    ['a list', encode([1, 2, 3]), 'command'],
    ['a number', encode(1), 'command is 1; allowed: '],
    ['null', encode(null), 'command is null; allowed: '],
    ['a list as input', encode({ ...describeCommand, input: [] }), 'input is a list; allowed: an object'],
    ['a number as input', encode({ ...describeCommand, input: 1 }), 'input is 1; allowed: an object'],
    ['a long task token', encode({ ...awaiting, taskToken: 'a'.repeat(2_049) }), `is "${'a'.repeat(99)}; allowed: up`],
    ['keys outside data/', encode({ command: 'putKeys', id: 'a', input: { object: 'tls/a' } }), 'begins with data/'],
    ['no input', encode({ ...awaiting, input: undefined }), 'the command lacks the field input'],
    [
      'an unknown version',
      encode(withInput(awaiting, { etcdVersion: '3.9.0' })),
      'input.etcdVersion is "3.9.0"; allowed: X.Y.Z',
    ],
    [
      'an odd name',
      encode(withInput(awaiting, { members: ['a/b'] })),
      'input.members.0 is "a/b"; allowed: a member name',
    ],
    [
      'a time below 1',
      encode(withInput(awaiting, { timeoutMs: 0 })),
      'input.timeoutMs is 0; allowed: a whole number from 1 to 86400000',
    ],
    [
      'half a second',
      encode({ ...awaiting, heartbeatSeconds: 0.5 }),
      'heartbeatSeconds is 0.5; allowed: a whole number from 1 to 3600',
    ],
    ['a token as text', encode({ ...awaiting, fencingToken: '3' }), 'fencingToken is "3"; allowed: a whole number'],
    [
      'a transport that is none',
      encode(withInput(reconfiguring, { transport: 'https' })),
      'input.transport is "https"; allowed: plain, both, tls',
    ],
    [
      'a fingerprint that is none',
      encode(withInput(reconfiguring, { trusted: ['a'] })),
      'input.trusted.0 is "a"; allowed: a SHA-256 fingerprint',
    ],
    [
      'no fencing token',
      encode({ ...reconfiguring, fencingToken: undefined }),
      'the command lacks the field fencingToken',
    ],
    ['an empty task token', encode({ ...awaiting, taskToken: '' }), 'taskToken is ""; allowed: a task token'],
  ])('with %s is rejected', (_what, payload, message) => {
    expect(() => parseEnvelope(String(payload))).toThrow(expect.objectContaining({ name: 'InvalidInput' }));
    expect(() => parseEnvelope(String(payload))).toThrow(message);
  });

  const timeoutMs = 1;
  const addresses = (count: number) => ({ addresses: Array(count).fill('10.0.0.1'), timeoutMs });
  const timing = (heartbeatIntervalMs: number, electionTimeoutMs: number) => ({
    timing: { heartbeatIntervalMs, electionTimeoutMs },
    timeoutMs,
  });

  test.each<[string, (value: number) => object, number, number]>([
    ['awaitNewMember', (count) => ({ knownMembers: Array(count).fill('i-1'), timeoutMs }), 15, 16],
    ['upgradeMember', (snapshotCount) => ({ ...upgrading.input, snapshotCount }), 1_000_000, 1_000_001],
    ['reconfigureMember', (count) => ({ ...reconfiguring.input, trusted: Array(count).fill('a'.repeat(64)) }), 4, 5],
    ['measureRoundTrips', addresses, 15, 16],
    ['measureRoundTrips', (ms) => ({ ...addresses(1), timeoutMs: ms }), 60_000, 60_001],
    ['awaitNewVoter', (round) => ({ round, timeoutMs }), 1_000, 1_001],
    ['observeOldMembers', (seconds) => ({ seconds, timeoutMs }), 3_600, 3_601],
    ['awaitTiming', (ms) => timing(ms, 1_000), 10, 9],
    ['awaitTiming', (ms) => timing(ms, 1_000), 10_000, 10_001],
    ['awaitTiming', (ms) => timing(10, ms), 50, 49],
    ['awaitTiming', (ms) => timing(10, ms), 50_000, 50_001],
  ])('%s is accepted up to its limit (%#)', (command, inputWith, limit, beyond) => {
    const parsed = (value: number) => outcomeOf(encode({ ...awaiting, command, input: inputWith(value) }));
    expect([parsed(limit), parsed(beyond)]).toMatchObject([{ command }, { name: 'InvalidInput' }]);
  });

  test('can have 16,384 characters, and a task token of one character', () => {
    const command = { ...describeCommand, taskToken: 'a' };
    expect(parseEnvelope(Buffer.from(JSON.stringify(command).padEnd(12_288)).toString('base64'))).toEqual(command);
  });

  test.each<[string, object]>([
    ['upgradeMember', upgrading.input],
    ['reviveMember', { version: '3.5.36', timeoutMs }],
    ['deleteV2Keys', {}],
    ['storeMemberData', { timeoutMs }],
    ['prepareDowngrade', { clusterVersion: '3.5.0', timeoutMs }],
    ...['holdOldCluster', 'takeLeadership', 'switchOldNames', 'removeAdoptionMember', 'releaseOldCluster'].map(
      (command): [string, object] => [command, { round: 1, timeoutMs }],
    ),
  ])('%s needs a fencing token', (command, input) => {
    expect(() => parseEnvelope(encode({ command, id: 'a', input }))).toThrow('lacks the field fencingToken');
  });

  test('of random bytes is rejected as invalid input', () => {
    const payloads = fc.oneof(
      fc.string({ unit: 'binary', maxLength: 200 }),
      fc.base64String({ maxLength: 200 }),
      fc.jsonValue().map(encode),
      fc.uint8Array({ maxLength: 200 }).map((bytes) => Buffer.from(bytes).toString('base64')),
    );
    fc.assert(
      fc.property(payloads, (payload) => {
        expect(() => parseEnvelope(payload)).toThrow(expect.objectContaining({ name: 'InvalidInput' }));
      }),
      bounded,
    );
  });

  test('with one random part is decoded as sent, or rejected because of that part', () => {
    const commands = [describeCommand, awaiting, newMember, memberGone, upgrading] as const;
    const keys = [
      'command',
      'id',
      'input',
      'taskToken',
      'heartbeatSeconds',
      'fencingToken',
      '__proto__',
      'constructor',
    ];
    const inside = ['commandId', 'members', 'etcdVersion', 'timeoutMs', 'version', 'snapshotCount', '__proto__'];
    const changed = fc.record({
      command: fc.constantFrom(...commands),
      path: fc.oneof(fc.tuple(fc.constantFrom(...keys)), fc.tuple(fc.constant('input'), fc.constantFrom(...inside))),
      value: fc.jsonValue(),
    });
    const property = fc.property(changed, ({ command, path, value }) => {
      const json = replaced(JSON.stringify(command), path, value);
      const payload = Buffer.from(json).toString('base64');
      const read = outcomeOf(payload);
      if (read instanceof Error) {
        expect(read).toMatchObject({
          name: 'InvalidInput',
          message: expect.not.stringMatching(/undefined|valibot| at /),
        });
      } else {
        expect(read).toEqual(JSON.parse(json));
      }
      expect(({} as { polluted?: unknown }).polluted).toBeUndefined();
    });
    fc.assert(property, { ...bounded, numRuns: 1_000 });
  });
});

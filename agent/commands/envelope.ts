/** Validates commands before anything is executed. */

import * as v from 'valibot';
import { longestElectionMs } from '#model/process/timing.ts';
import { longestPauseReason, pauseMinutes } from '#model/record/pause.ts';
import { transports } from '#model/record/start.ts';
import { Fault } from '#model/reports/faults.ts';
import { freezeSeconds } from '#model/rules/drill.ts';
import { isSupported } from '#model/versions/versions.ts';
import { type CommandEnvelope, type CommandName, longestPayload, payloadPattern } from '../protocol.ts';

const id = v.pipe(v.string('text'), v.regex(/^[\w.:@/-]{1,300}$/, 'up to 300 letters, digits and . : @ / _ -'));
const memberName = v.pipe(
  v.string('text'),
  v.regex(/^[\w.-]{1,64}$/, 'a member name: up to 64 letters, digits and . _ -'),
);
const memberNames = v.pipe(v.array(memberName, 'a list of member names'), v.maxLength(15, 'at most 15 members'));
const whole = (least: number, most: number) => {
  const allowed = `a whole number from ${least} to ${most}`;
  return v.pipe(v.number(allowed), v.integer(allowed), v.minValue(least, allowed), v.maxValue(most, allowed));
};
const positive = (most: number) => whole(1, most);

const release = v.pipe(v.string('X.Y.Z of a known minor'), v.check(isSupported, 'X.Y.Z of a known minor'));
const timeoutMs = positive(86_400_000);
const clusterVersion = v.pipe(v.string('text'), v.regex(/^(\d\.\d\.0)?$/, 'X.Y.0, or nothing'));
const snapshotCount = whole(0, 1_000_000);
const ipv4 = v.pipe(v.string('text'), v.ipv4('an IPv4 address'));
const timing = v.strictObject({
  heartbeatIntervalMs: whole(10, 10_000),
  electionTimeoutMs: whole(50, longestElectionMs),
});
const fingerprint = v.pipe(v.string('text'), v.regex(/^[0-9a-f]{64}$/, 'a SHA-256 fingerprint: 64 hex digits'));

const fencingToken = positive(Number.MAX_SAFE_INTEGER);

const common = {
  id,
  taskToken: v.optional(
    v.pipe(v.string('text'), v.maxLength(2048, 'up to 2048 characters'), v.minLength(1, 'a task token')),
  ),
  heartbeatSeconds: v.optional(positive(3_600)),
  fencingToken: v.optional(fencingToken),
};

const option = v.optional(v.boolean('true or false'));

const pauseText = v.pipe(v.string('text'), v.maxLength(longestPauseReason, `up to ${longestPauseReason} characters`));

const adoptionStep = { round: positive(1_000), timeoutMs };

const inputs: Readonly<Record<CommandName, v.ObjectEntries>> = {
  describe: { commandId: v.optional(id) },
  awaitHealthy: { members: memberNames, etcdVersion: v.nullable(release), timeoutMs, isRestored: option },
  awaitNewMember: { knownMembers: memberNames, timeoutMs },
  awaitMemberGone: { name: memberName, timeoutMs },
  survey: {},
  installRelease: { version: release },
  upgradeMember: { version: release, snapshotCount, v2Api: v.boolean('true or false'), timeoutMs },
  reconfigureMember: {
    transport: v.picklist(transports, transports.join(', ')),
    trusted: v.pipe(v.array(fingerprint, 'a list of fingerprints'), v.maxLength(4, 'at most 4 fingerprints')),
    issuer: v.union([fingerprint, v.literal('')], 'a fingerprint, or nothing'),
    timeoutMs,
  },
  prepareDowngrade: { clusterVersion, timeoutMs },
  awaitClusterVersion: { clusterVersion, timeoutMs },
  backUp: {
    operation: v.pipe(v.string('text'), v.regex(/^[\w.-]{1,100}$/, 'up to 100 letters, digits and . _ -')),
    timeoutMs,
  },
  checkV2Store: {},
  deleteV2Keys: {},
  takeRaftSnapshot: { timeoutMs },
  measureRoundTrips: {
    addresses: v.pipe(v.array(ipv4, 'a list of IPv4 addresses'), v.maxLength(15, 'at most 15 addresses')),
    timeoutMs: positive(60_000),
  },
  awaitTiming: { timing, timeoutMs },
  storeMemberData: { timeoutMs },
  putKeys: {
    object: v.pipe(v.string('text'), v.regex(/^data\/[\w./-]{1,300}$/, 'a key that begins with data/')),
    onlyMissing: option,
    withLeases: option,
    dryRun: option,
    ignore: v.optional(v.array(v.literal('space', 'space'), 'a list')),
  },
  surveyOldCluster: {},
  measureOldValues: { from: v.pipe(v.string('text'), v.base64('a key as base64')) },
  holdOldCluster: adoptionStep,
  awaitNewVoter: adoptionStep,
  takeLeadership: adoptionStep,
  switchOldNames: adoptionStep,
  observeOldMembers: { seconds: positive(3_600), timeoutMs },
  removeAdoptionMember: adoptionStep,
  releaseOldCluster: adoptionStep,
  watchDrill: { member: memberName, isReplaced: v.boolean('true or false'), timeoutMs },
  confirmQuorum: {},
  killEtcd: {},
  freezeMember: { seconds: whole(freezeSeconds.least, freezeSeconds.most), writeGapMs: timeoutMs },
  describeDrill: {},
  pause: { minutes: whole(0, pauseMinutes.most), who: pauseText, reason: pauseText },
};

/** These commands change a member or belong to one drill, so the operation has to prove that it holds the lock. */
const needLock: readonly string[] = [
  'upgradeMember',
  'prepareDowngrade',
  'reconfigureMember',
  'deleteV2Keys',
  'storeMemberData',
  'holdOldCluster',
  'takeLeadership',
  'switchOldNames',
  'removeAdoptionMember',
  'releaseOldCluster',
  'watchDrill',
  'confirmQuorum',
  'killEtcd',
  'freezeMember',
  'describeDrill',
] satisfies CommandName[];

const names = Object.keys(inputs);
const envelope = v.variant(
  'command',
  Object.entries(inputs).map(([name, input]) =>
    v.strictObject({
      command: v.literal(name),
      ...common,
      ...(needLock.includes(name) && { fencingToken }),
      input: v.strictObject(input),
    }),
  ),
  `${names.slice(0, -1).join(', ')} or ${names.at(-1)}`,
);

/**
 * Reads the payload of Run Command.
 * @throws Fault `InvalidInput`, naming the field and what is allowed
 */
export function parseEnvelope(payload: string): CommandEnvelope {
  if (payload.length > longestPayload || !new RegExp(payloadPattern).test(payload))
    throw new Fault('InvalidInput', `the payload is not base64 of 1 to ${longestPayload} characters`);
  const sent = json(payload);
  // valibot accepts an array as an object.
  if (isObject(sent) && Array.isArray(sent.input))
    throw new Fault('InvalidInput', 'input is a list; allowed: an object');
  const parsed = v.safeParse(envelope, sent);
  if (!parsed.success) throw refusal(parsed.issues[0]);
  return parsed.output as CommandEnvelope;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

function json(payload: string): unknown {
  try {
    return JSON.parse(Buffer.from(payload, 'base64').toString('utf8'));
  } catch (error) {
    throw new Fault('InvalidInput', `the payload is not valid JSON: ${(error as Error).message}`);
  }
}

function refusal(issue: v.BaseIssue<unknown>): Fault {
  const path = issue.path?.map(({ key }) => String(key)).join('.') || 'command';
  if (issue.type === 'strict_object' && issue.expected === 'never')
    return new Fault('InvalidInput', `the command has an unknown field ${path}`);
  if (issue.input === undefined) return new Fault('InvalidInput', `the command lacks the field ${path}`);
  const given = JSON.stringify(issue.input)?.slice(0, 100);
  const allowed = issue.type === 'strict_object' || issue.type === 'object' ? 'an object' : issue.message;
  return new Fault('InvalidInput', `${path} is ${given}; allowed: ${allowed}`);
}

/** Reports how clients use this member's v2 API. An upgrade compares two readings before it turns that API off. */

import { Fault } from '#model/reports/faults.ts';
import { selectFirstNames } from '#model/reports/shortTexts.ts';
import { servesV2Api } from '#model/versions/minors.ts';
import { readKeysOfEvents, readModifiedKeys, readV2Counts } from '../clients/etcd/etcdV2Use.ts';
import { describeError } from '../host/errors.ts';
import { poll } from '../host/poll.ts';
import type { Commands } from '../protocol.ts';
import type { CommandContext } from './commandContext.ts';

const callTimeoutMs = 3_000;
const untilIdle = { everyMs: 100, withinMs: 1_000 };

/** @throws Fault `CommandFailed`, or Error, if etcd does not report its counters */
export async function countV2Requests(context: CommandContext): Promise<Commands['countV2Requests']['result']> {
  const { identity, disk, supervisor } = context;
  const spec = disk.member();
  // The clients of a member that is down use the other members, and its step may repair it.
  const isDown = supervisor.pid === null || supervisor.crashLooping;
  if (spec === null || isDown || !servesV2Api(spec.version, spec.v2Api)) return { counts: null };
  const processes = `${process.pid}/${supervisor.pid}`;
  const counts = await poll(
    untilIdle,
    async () =>
      (await readV2Counts(identity.address, callTimeoutMs)) ?? 'its own requests of the v2 API have not ended',
    (why) => new Fault('CommandFailed', why),
  );
  return { counts: { processes, ...counts } };
}

/** The keys only help the operator to find the client, so a failed read returns those that it has found. */
export async function listChangedV2Keys(
  { afterIndex, lastIndex }: Commands['listChangedV2Keys']['input'],
  { identity: { address }, log }: CommandContext,
): Promise<Commands['listChangedV2Keys']['result']> {
  const keys = new Set<string>();
  const sources = [
    readKeysOfEvents(address, afterIndex, lastIndex),
    readModifiedKeys(address, afterIndex, callTimeoutMs),
  ];
  for (const source of sources) {
    try {
      for await (const key of source) keys.add(key);
    } catch (error) {
      log('changed v2 keys not read completely', { error: describeError(error) });
    }
  }
  return { keys: selectFirstNames([...keys].sort()) };
}

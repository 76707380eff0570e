/** Waits until every member refuses the keys that have been revoked so far. */
import { pollUntil } from '../../../agent/host/poll.ts';
import { isStopped } from '../../../tasks/cluster/decide/clusterPicture.ts';
import { say } from '../shared/invocation.ts';
import type { Outputs } from '../shared/outputs.ts';
import type { InstanceFacts, StatusFacts } from '../status/facts.ts';
import { countListed, listAccepting } from '../status/problems/openAccess.ts';
import { readStatus } from '../status/read/readStatus.ts';

/** Where a revoked key may still open a connection. */
export interface OpenMembers {
  /** Ids of the instances whose etcd accepts it. */
  readonly stillAccepting: readonly string[];
  /** Instances whose agent has not confirmed the list, and regions or services that could not be read. */
  readonly unknown: readonly string[];
}

/** An agent that reaches the table needs at most 15 s. */
const longestWaitMs = 60_000;
const pollMs = 2_000;

/** Returns what is still open after a minute; empty lists as soon as nothing is. */
export async function awaitRefusal(outputs: Outputs): Promise<OpenMembers> {
  /** From the first read, so that later revocations do not prolong the wait. */
  let revocations: number | undefined;
  let shown = '';
  const read = async (): Promise<OpenMembers> => {
    const facts = await readStatus(outputs, { isBrief: true }).catch((error: Error) => {
      say(`The members could not be read: ${error.message}`);
      return null;
    });
    revocations ??= facts?.takenBack?.revocations;
    return facts === null ? { stillAccepting: [], unknown: ['AWS'] } : findOpenMembers(facts, revocations);
  };
  return pollUntil({ everyMs: pollMs, withinMs: longestWaitMs }, read, ({ stillAccepting, unknown }) => {
    const awaited = [...stillAccepting, ...unknown].join(', ');
    if (awaited === '') return true;
    if (awaited !== shown) say(`Waiting up to a minute until the members refuse new connections: ${awaited}`);
    shown = awaited;
    return false;
  });
}

/** @param revocations undefined: the table could not be read */
export function findOpenMembers(facts: StatusFacts, revocations: number | undefined): OpenMembers {
  if (revocations === undefined) return { stillAccepting: [], unknown: ['DynamoDB'] };
  const isUnknown = ({ agent, ...instance }: InstanceFacts): boolean => {
    if (agent === null) return !instance.isTerminated && !isStopped(instance);
    // Its etcd can start at any moment, with the list that the agent has.
    return agent.etcd.pid === null && agent.tls !== null && countListed(agent) < revocations;
  };
  const silent = facts.group.instances.filter(isUnknown);
  return {
    stillAccepting: listAccepting(facts, revocations).map(({ instanceId }) => instanceId),
    unknown: [...silent.map(({ instanceId }) => instanceId), ...facts.silent.map(({ region }) => region)],
  };
}

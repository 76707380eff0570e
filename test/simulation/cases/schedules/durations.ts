/**
 * Bounds in simulated time for the scenarios with a transcript. An invariant does not notice a wait that has become
 * shorter, or a repair that has become slower. The numbers are not imported, so that a changed constant breaks them. Pure.
 */
import type { ScenarioName } from './scenarios.ts';
import type { TraceEvent } from './traceEvents.ts';

interface Duration {
  readonly name: string;
  /** Matches `WHO WHAT FIELDS`. The duration runs from the last such event to the first one that matches `to`. */
  readonly from: RegExp;
  /** If both have a group, such as an instance, it has to be the same. */
  readonly to: RegExp;
  readonly seconds: readonly [least: number, most: number];
  /** It has to occur in each scenario that matches. */
  readonly scenarios: RegExp;
}

const durations: readonly Duration[] = [
  {
    // Route 53 takes 20 s, and the TTL is 1 s. A leader drains again after its handover.
    name: 'the drain before a restart',
    from: /^(i-\d+) command received .*"command":"(?:upgrade|reconfigure)Member"/,
    to: /^(i-\d+) etcd ended/,
    seconds: [21, 55],
    scenarios: /^(RollingUpgrade\/(2\.3|inPlace|down)|MigrateToTls|RotateCertificateAuthority)/,
  },
  {
    name: 'the drain of a member that leaves',
    from: /^(i-\d+) this instance is being terminated/,
    to: /^(i-\d+) etcd ended/,
    seconds: [21, 35],
    scenarios: /^(RotateInstances|RollingUpgrade\/replace|Maintenance$|MultiregionMigration)/,
  },
  {
    name: 'the pause between a removal and the next new member',
    from: /^ETCD member \w+: remove/,
    to: /^ETCD member \w+: add/,
    seconds: [5, 12],
    scenarios: /^(RotateInstances|Drill\/terminate|safety\/(oldDisk|leaderDiffers))/,
  },
  {
    // A new member of the model needs 7.75 s for the data.
    name: 'the time as a learner',
    from: /^ETCD member (\w+): add/,
    to: /^ETCD member (\w+): promote/,
    seconds: [8, 13],
    scenarios: /^(RotateInstances\/3\.5|Drill\/terminate|safety\/oldDisk)/,
  },
  {
    name: 'the time as a learner of the second voter, which has to follow the leader for 15 s',
    from: /^ETCD member (\w+): add .*"members":\["[\w-]+","\w+"\]/,
    to: /^ETCD member (\w+): promote/,
    seconds: [22, 30],
    scenarios: /^(RecoverCluster|safety\/shorterLog)/,
  },
  {
    name: 'the confirmation that an instance is gone',
    from: /^(?:AWS TerminateInstances|FAULT instanceIsLost)/,
    to: /^ETCD member \w+: remove/,
    seconds: [5, 15],
    scenarios: /^(Drill\/terminate|safety\/leaderAgentHangs)/,
  },
  {
    name: 'the restart after a crash',
    from: /^(i-\d+) etcd is killed/,
    to: /^(i-\d+) etcd started/,
    seconds: [0, 3],
    scenarios: /^Drill\/crash/,
  },
  {
    name: 'the longest back-off of a crash loop',
    from: /^(i-\d+) etcd ended .*"nextStartInMs":30000/,
    to: /^(i-\d+) etcd started/,
    seconds: [29, 36],
    scenarios: /^safety\/allFailAtStart/,
  },
  {
    name: 'the attempts to start etcd before its data is set aside',
    from: /^FAULT etcdFailsAtStart/,
    to: /^i-\d+ data set aside/,
    seconds: [60, 75],
    scenarios: /^safety\/oneFailsAtStart/,
  },
  {
    name: 'the three comparisons before a member is replaced',
    from: /^FAULT the hash/,
    to: /^ETCD member \w+: remove/,
    seconds: [30, 70],
    scenarios: /^safety\/leaderDiffers/,
  },
  {
    name: 'a freeze of 40 s',
    from: /^(i-\d+) etcd and the agent are frozen/,
    to: /^(i-\d+) freeze ended/,
    seconds: [39, 42],
    scenarios: /^Drill\/freeze/,
  },
  {
    name: "the wait for the leader's agent",
    from: /^FAULT (?:agentHangs|i-\d+ is cut from)/,
    to: /^ETCD i-\d+ leads \{/,
    seconds: [6, 20],
    scenarios: /^safety\/(leaderAgentHangs|leadersLose)/,
  },
  {
    name: 'the wait of a member in the minority before it sheds its clients',
    from: /^FAULT .* and (i-\d+) from its peers/,
    to: /^(i-\d+) etcd ended/,
    seconds: [5, 20],
    scenarios: /^safety\/leadersLose/,
  },
  {
    name: "the wait for the leader's slow disk",
    from: /^FAULT diskIsSlow/,
    to: /^ETCD i-\d+ leads \{/,
    seconds: [15, 25],
    scenarios: /^safety\/(slowLeader|successorIsSilent)/,
  },
  {
    // Local instances wait for 30 s.
    name: 'the wait for a failed volume',
    from: /^FAULT the data volume of (i-\d+) fails/,
    to: /^(i-\d+) this instance is being terminated/,
    seconds: [30, 55],
    scenarios: /^safety\/volumesFail/,
  },
  {
    name: "the wait for the old leader's next round",
    from: /^AdoptCluster "Suspend the old group"/,
    to: /^ETCD member \w+: add/,
    seconds: [35, 45],
    scenarios: /^AdoptCluster\/2\.3/,
  },
  {
    // Route 53 takes 20 s, and their TTL is 60 s.
    name: 'the wait for the old names before an old member is removed',
    from: /^i-\d+ old names changed/,
    to: /^ETCD member \w+: remove/,
    seconds: [80, 100],
    scenarios: /^AdoptCluster\/2\.3/,
  },
];

/** Returns the seconds of each occurrence. */
function measure(events: readonly TraceEvent[], { from, to }: Duration): readonly number[] {
  const beginnings = new Map<string | undefined, number>();
  const found: number[] = [];
  for (const { seconds, who, what, fields } of events) {
    const line = `${who} ${what} ${JSON.stringify(fields)}`;
    const [beginning, end] = [from.exec(line), to.exec(line)];
    if (beginning !== null) beginnings.set(beginning[1], seconds);
    const beganAt = end === null ? undefined : beginnings.get(end[1]);
    if (beganAt === undefined) continue;
    found.push(Number((seconds - beganAt).toFixed(3)));
    beginnings.delete(end?.[1]);
  }
  return found;
}

/** Returns a sentence for each duration of a scenario that is missing, too short or too long. */
export function judgeDurations(scenario: ScenarioName, events: readonly TraceEvent[]): readonly string[] {
  return durations
    .filter(({ scenarios }) => scenarios.test(scenario))
    .flatMap((duration) => {
      const [least, most] = duration.seconds;
      const found = measure(events, duration);
      if (found.length === 0) return `${duration.name} has not occurred`;
      const wrong = found.filter((seconds) => seconds < least || seconds > most);
      return wrong.map((seconds) => `${duration.name} took ${seconds} s; allowed: ${least} to ${most} s`);
    });
}

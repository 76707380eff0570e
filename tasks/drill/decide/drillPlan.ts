/** Plans a drill: who fails, who measures, and the numbers of docs/guarantees.md for this cluster. Pure. */
import { defaultTiming } from '#model/process/timing.ts';
import { stepTimeoutMs } from '#model/rules/deadlines.ts';
import type { Failure } from '#model/rules/drill.ts';
import { toReports } from '../../cluster/decide/clusterFacts.ts';
import { findLeader } from '../../cluster/decide/memberReports.ts';
import type { CheckedDrill, DrillPlan } from '../tasks.ts';
import { alarmsToExpect } from './alarms.ts';
import type { DrillFacts } from './drillPreflight.ts';

/** The guarantees after a failure of the leader. The repair takes longer by the freeze, and by the time for the data. */
const guaranteed = {
  electionTimeouts: 10,
  namesSeconds: 30,
  archiveSeconds: 20,
  repairSeconds: { crash: 60, freeze: 60, terminate: 600 },
} as const;

/** Auto Scaling needs minutes to notice the loss and to boot an instance. */
const usualRepairSeconds: Readonly<Record<Failure, number>> = { crash: 5, freeze: 5, terminate: 300 };

/** @param facts without problems */
export function drillPlan(facts: DrillFacts, { failure, seconds }: CheckedDrill, cluster: string): DrillPlan {
  const { surveys, timing } = facts;
  const member = findLeader(toReports(surveys)) ?? '';
  // The members of the home region are first, and nearest to the record.
  const witness = surveys.find(({ instanceId }) => instanceId !== member)?.instanceId ?? '';
  const dataBytes = Math.max(...surveys.map(({ survey }) => survey?.description.database?.bytes ?? 0));
  const extraSeconds = (seconds ?? 0) + Math.floor(stepTimeoutMs(0, dataBytes) / 1_000);
  const members = surveys.length;
  const usual = { writeGap: 0, archiveLag: 0, fullStrength: usualRepairSeconds[failure] + extraSeconds };
  return {
    cluster,
    failure,
    ...(seconds !== undefined && { seconds }),
    member,
    witness,
    members,
    steps: [`measure writes, DNS records and the archive from ${witness}`, ...failureSteps(failure, member, seconds)],
    limits: {
      writeGap: (guaranteed.electionTimeouts * (timing ?? defaultTiming).electionTimeoutMs) / 1_000,
      names: guaranteed.namesSeconds,
      archiveLag: guaranteed.archiveSeconds,
      fullStrength: guaranteed.repairSeconds[failure] + extraSeconds,
    },
    alarms: alarmsToExpect({ failure, members }, usual),
  };
}

function failureSteps(failure: Failure, member: string, seconds: number | undefined): readonly string[] {
  switch (failure) {
    case 'crash':
      return [`kill the etcd of the leader, ${member}`, 'wait until its agent has restarted it'];
    case 'freeze':
      return [`stop the etcd and the agent of the leader, ${member}, for ${seconds} s`, 'wait until it serves again'];
    case 'terminate':
      return [
        `terminate the instance of the leader, ${member}, without a shutdown`,
        'wait until the agents have removed its member, and a new instance has joined',
      ];
  }
}

/** The text of docs/monitoring.md#all-alarms, from the alarms that the stack creates. */

import { AutoScalingGroup } from 'aws-cdk-lib/aws-autoscaling';
import type { CfnAlarm } from 'aws-cdk-lib/aws-cloudwatch';
import { Alarm } from 'aws-cdk-lib/aws-cloudwatch';
import { createHomeAlarms } from '../cdk/monitoring/alarms.ts';
import { listMetricNames } from '../cdk/monitoring/clusterAlarms.ts';
import { parseSettings } from '../cdk/settings/settings.ts';
import { WatchStack } from '../cdk/stacks/watchStack.ts';
import { createAllMachines } from './definitions.ts';
import { formatCode, formatSentence, formatTable, joinParagraphs } from './markdown.ts';

const introduction = `## All alarms

CloudFormation gives each alarm a name that begins with the stack's name and contains the name below, such as \`etcd-orders-NoLeader...\`. To read what to do in a terminal, give either name to the command:

    npx etcd-appliance runbook NoLeader

The column _after_ is how long the [metric](#metrics) has to show the problem before the alarm starts.`;

/** Each group has the alarms that its settings add to those of the groups before it. */
const groups = [
  {
    title: 'In every cluster',
    text: 'With `"cloudWatch": "minimal"`, a cluster has only these, and the one for `auth`.',
    settings: { cloudWatch: 'minimal' },
  },
  {
    title: 'Unless `cloudWatch` is `minimal`',
    text: 'The numbers are those of three members. `QuorumAtRisk` needs at least three. The alarms of MultiregionMigration and AdoptCluster exist only with `regions` and `adopt`. Each far region has an `InstancesMissing` of its own. An operation that refuses its request raises no alarm.',
    settings: {},
  },
  {
    title: 'Alarms with `auth`',
    text: 'A cluster with `"auth": true` has this alarm with every value of `cloudWatch`.',
    settings: { auth: true },
  },
  {
    title: 'Alarms with `clientAlarms`',
    text: 'These report [what clients experience](#alarms-for-clients). `minimal` has none of them.',
    settings: { clientAlarms: true },
  },
  {
    title: 'Alarm with `outsideAlarmTopicArn`',
    text: 'Its health check first needs three minutes.',
    settings: { outsideAlarmTopicArn: 'arn:aws:sns:us-east-1:123456789012:topic' },
  },
] as const;

/** The text of docs/monitoring.md#all-alarms. */
export function alarmsPage(): string {
  const listed = new Set<string>();
  const sections = groups.flatMap(({ title, text, settings }) => {
    const alarms = createAlarmsWith(settings).filter(({ node }) => !listed.has(node.id));
    for (const { node } of alarms) listed.add(node.id);
    // An operation has one alarm for each way in which it can end badly, all with the same description.
    const rows = [...Map.groupBy(alarms, readSummary).values()].map(describeAlarms);
    return [`### ${title}`, text, formatTable(['alarm', 'meaning', 'after', 'metric', 'what to do'], rows)];
  });
  return joinParagraphs(introduction, ...sections);
}

function createAlarmsWith(given: object): readonly Alarm[] {
  const settings = parseSettings(given);
  const machines = createAllMachines(settings);
  const { stack } = machines.ClusterBootstrap;
  const group = AutoScalingGroup.fromAutoScalingGroupName(stack, 'Group', 'group');
  createHomeAlarms(stack, settings, machines, group);
  const { outsideAlarmTopicArn: topicArn } = settings;
  const { node } = topicArn
    ? new WatchStack(stack.node.root, 'Watch', { settings, topicArn, homeRegion: 'HOME' })
    : stack;
  return node.children.filter((child) => child instanceof Alarm);
}

const resourceOf = (alarm: Alarm): CfnAlarm => alarm.node.defaultChild as CfnAlarm;

/** Returns the first line of the description, which has the problem and the heading in the runbook. */
function readSummary(alarm: Alarm): string {
  return resourceOf(alarm).alarmDescription?.split('\n')[0] ?? '';
}

/** @throws Error if the description names no heading of the runbook */
function describeAlarms(alarms: readonly Alarm[]): readonly string[] {
  const [first] = alarms;
  const [, problem, heading] = (first && /^etcd \w+: (.+) \(docs\/runbook\.md#(.+)\)$/.exec(readSummary(first))) ?? [];
  if (first === undefined || problem === undefined || heading === undefined)
    throw new Error(`the description of the alarm ${first?.node.id} names no heading of the runbook`);
  return [
    alarms.map(({ node }) => formatCode(node.id)).join(', '),
    formatSentence(problem),
    formatDelay(first),
    [...new Set(alarms.flatMap(({ metric }) => listMetricNames(metric)))].map(formatCode).join(', '),
    `[${heading}](runbook.md#${heading})`,
  ];
}

function formatDelay(alarm: Alarm): string {
  const { datapointsToAlarm, evaluationPeriods = 1 } = resourceOf(alarm);
  const periods = datapointsToAlarm ?? evaluationPeriods;
  if (periods === 1) return 'at once';
  const { metricStat, mathExpression } = alarm.metric.toMetricConfig();
  const periodSeconds = metricStat?.period.toSeconds() ?? mathExpression?.period ?? 0;
  return `${(periods * periodSeconds) / 60} min`;
}

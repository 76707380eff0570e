/** The text of docs/monitoring.md#metrics, from the comments of the tables of metrics in agent/model/reports. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { overdueMetric } from '#model/record/maintenanceRecord.ts';
import { clientMetric, metricNamespace, metricPeriodSeconds } from '#model/reports/metrics.ts';
import { formatCode, formatTable, joinParagraphs } from './markdown.ts';

const introduction = `## Metrics

Each agent sends its values to CloudWatch every ${metricPeriodSeconds} seconds, in the namespace \`${metricNamespace}\`. A value that the agent cannot read is omitted, and never sent as 0. The [alarms](#all-alarms) and the dashboard read these metrics. etcd's own metrics are for [Prometheus](#prometheus).

Each metric has a price. With \`cloudWatch\` set to \`reduced\` or \`minimal\`, only the values that an alarm reads become metrics, and not for each member. The others stay in the log group \`/etcd-appliance/CLUSTER\`, where Logs Insights can query them.`;

/** `table` is the name of a constant in the sources. */
const groups = [
  {
    table: 'memberMetrics',
    title: 'Of each member',
    text: 'These have the dimensions `Cluster` and `Member`, and are sent again with only `Cluster`.',
  },
  {
    table: 'volumeMetrics',
    title: 'Of the volumes',
    text: 'Every agent sends these with the dimension `Cluster`. Its line in the log group has the instance in the field `Member`.',
  },
  {
    table: 'crashMetrics',
    title: 'Of crashes',
    text: 'Every agent sends these in the same way as those of the volumes.',
  },
  {
    table: 'clusterMetrics',
    title: 'Of the cluster',
    text: "The leader's agent sends these with the dimension `Cluster`, so they are missing while there is no leader.",
  },
  {
    table: 'authMetrics',
    title: 'Metrics with `auth`',
    text: 'Every agent sends this with the dimension `Cluster`, while the setting `auth` is true.',
  },
  {
    table: 'requestMetrics',
    title: 'Metrics with `clientAlarms`',
    text: "Every agent sends these with the dimension `Cluster`. They cover the last minute, and include the agents' own requests. [Not every release](#alarms-for-clients) of etcd has them.",
  },
] as const;

const others = `### Other metrics

- \`${clientMetric}\` is 1 for each client whose certificate [expires soon](certificates.md#warnings) or has expired. It has the dimensions \`Cluster\` and \`Client\`.
- \`${overdueMetric}\` counts the [overdue findings](maintenance.md#what-is-pending) of the daily check. It has the dimension \`Cluster\`.
- \`FailStateEntered\`, in the namespace \`${metricNamespace}/CLUSTER\`, counts the failed executions by their last state. The alarms of operations use it to ignore refused requests.`;

function readSources(): string {
  const folder = join(import.meta.dirname, '../../agent/model/reports');
  return ['metrics.ts', 'requestMetrics.ts'].map((file) => readFileSync(join(folder, file), 'utf8')).join('');
}

/**
 * Returns the text of docs/monitoring.md#metrics.
 * @throws Error if a metric has no comment
 */
export function metricsPage(source: string = readSources()): string {
  const sections = groups.flatMap(({ table, title, text }) => [
    `### ${title}`,
    text,
    formatTable(['metric', 'unit', 'meaning'], listMetrics(source, table)),
  ]);
  return joinParagraphs(introduction, ...sections, others);
}

function listMetrics(source: string, table: string): readonly (readonly string[])[] {
  const [, body] = new RegExp(`const ${table} = \\{\\n(.*?)^\\}`, 'ms').exec(source) ?? [];
  if (body === undefined) throw new Error(`the table ${table} was not found`);
  return [...body.matchAll(/^(?: {2}\/\*\* (.+) \*\/\n)? {2}(\w+): '(\w+)',$/gm)].map(
    ([, meaning, name = '', unit = '']) => {
      if (meaning === undefined) throw new Error(`the metric ${name} needs a comment of one line`);
      return [formatCode(name), unit, meaning];
    },
  );
}

/**
 * The alarms of the setting `clientAlarms`. A planned move of the leadership fails the requests in flight, so each alarm
 * needs several minutes. docs/monitoring/alerts.yml has the same limits.
 */
import type { Settings } from '../settings/settings.ts';
import type { Row } from './alarmRow.ts';
import { agentMetric, calculate } from './metrics.ts';
import { fillWhileAgentsReport } from './missingData.ts';

export function hasClientAlarms({ clientAlarms, cloudWatch }: Settings): boolean {
  return clientAlarms && cloudWatch !== 'minimal';
}

export function clientAlarmRows(cluster: string): readonly Row[] {
  return [
    {
      id: 'FailedRequests',
      problem: 'at least 1 % of the requests have failed in each of 5 minutes',
      // In an idle cluster, a single request would be 1 %.
      metric: calculate('Failed requests, percent', 'IF(failed >= 10, 100 * failed / requests, 0)', {
        failed: agentMetric(cluster, 'FailedRequests', 'Sum'),
        requests: agentMetric(cluster, 'Requests', 'Sum'),
      }),
      periods: 5,
    },
    {
      id: 'FailedProposals',
      problem: 'at least 5 writes were not committed in each of 5 minutes',
      metric: agentMetric(cluster, 'FailedProposals', 'Sum'),
      threshold: 5,
      periods: 5,
    },
    {
      id: 'FrequentElections',
      problem: 'the leader has changed in 4 of 15 minutes, without an operation',
      // An upgrade moves the leadership in each of its hops.
      metric: calculate(
        'Changes of the leader, without operations',
        'IF(changes > 0, changes * (1 - FILL(locked, 0)), 0)',
        {
          changes: agentMetric(cluster, 'LeaderChanges', 'Average'),
          locked: agentMetric(cluster, 'LockHeld', 'Maximum'),
        },
      ),
      // Agents can report one change in different minutes. It counts in the minute in which most of them do.
      threshold: 0.51,
      periods: 4,
      withinPeriods: 15,
    },
    {
      id: 'SlowRequests',
      problem: 'requests to a member have taken more than 500 ms (p99) for 10 minutes',
      metric: fillWhileAgentsReport(cluster, agentMetric(cluster, 'RequestTime', 'Maximum'), 0),
      // The value is the upper limit of a bucket, and this bucket begins at 500 or 512 ms.
      threshold: 1_000,
      periods: 10,
    },
  ];
}

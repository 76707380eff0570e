import { getLogGroupName, logStreamPrefix } from '#model/reports/logLines.ts';

/** Returns advice for the console. An agent cannot add an event to the history while it runs a command. */
export function referToAgentLog(cluster: string, instanceId: string): string {
  const place = `group ${getLogGroupName(cluster)}, stream ${logStreamPrefix}${instanceId}`;
  return `If this step takes long, open CloudWatch Logs, ${place}. The last line with 'waits' gives the reason, which can be another member. The step continues by itself if that ends in time, so act only if it lasts for minutes.`;
}

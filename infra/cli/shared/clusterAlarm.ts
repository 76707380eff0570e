/** An alarm of CloudWatch, as the status and the page show it. The browser imports this file. */
export interface ClusterAlarm {
  /** As in the manual, such as `NoLeader`. */
  readonly id: string;
  /** As in CloudWatch. */
  readonly name: string;
  readonly problem: string;
  /** In the runbook. */
  readonly heading: string;
  /** Time of the last change of its state, ISO 8601. */
  readonly since: string;
}

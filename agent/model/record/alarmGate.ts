/** What the cluster record has about the application's alarms that gate an upgrade. Only tasks and commands use it. */

/** As in the settings. */
export interface AlarmGate {
  /** Names or ARNs. */
  readonly alarms: readonly string[];
  readonly bakeSeconds: number;
  /** Length of the maintenance window. Absent if no window installs patches. */
  readonly windowSeconds?: number;
}

/** A bake time that is in progress. */
export interface BakeTime {
  readonly alarms: readonly string[];
  /** ISO 8601 */
  readonly endsAt: string;
}

/** Alarms that have halted an upgrade. */
export interface AlarmHalt {
  readonly alarms: readonly string[];
  /** ISO 8601 */
  readonly at: string;
  /** The upgrade had changed nothing yet. Absent in locks from before 1.3. */
  readonly isUntouched?: true;
}

export const defaultBakeSeconds = 300;
/** The history of a hop limits the number of checks, and they must stay less than an alarm's period of 60 s apart. */
export const longestBakeSeconds = 3_600;

/** What AWS leaves open about a group: the zone among equal ones, the start of a rebalancing, and EC2's capacity. */

export interface Habits {
  /** Chooses among zones with the same number of instances. AWS documents no rule for that. */
  breakTie(zones: readonly string[]): string | undefined;
  /** Returns how long the zones of a group at rest stay unbalanced. AWS gives no time, and can begin at once. */
  drawRebalanceDelayMs(): number;
  /**
   * Zones in which EC2 cannot launch. The group then launches in another one (Auto Scaling API reference:
   * AvailabilityZoneDistribution, `balanced-best-effort`), and rebalances once the zone has capacity again.
   */
  readonly zonesWithoutCapacity: readonly string[];
}

/** With these, a run repeats, and the instances of a short test stay as they are. */
export const predictableHabits: Habits = {
  breakTie: ([first]) => first,
  drawRebalanceDelayMs: () => 600_000,
  zonesWithoutCapacity: [],
};

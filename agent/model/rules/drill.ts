/** The failures of a drill. stopping.ts decides when the leader's agent allows one. Pure. */

export const failures = ['crash', 'freeze', 'terminate'] as const;
export type Failure = (typeof failures)[number];

/**
 * A shorter freeze could end before an election. The watchdog kills an agent 120 s after its last beat, which can be
 * 7 s before the freeze.
 */
export const freezeSeconds = { least: 10, usual: 60, most: 90 } as const;

/** With fewer members, the others are no quorum. */
export const leastDrillMembers = 3;

/** Decides whether another release of the agent can look after this member. Pure. */

const sights = ['none', 'answers', 'healthy'] as const;
/** What an agent sees of its own member. */
export type Sight = (typeof sights)[number];

/** A release on trial has to see as much as the previous one did. If that saw nothing, the new one may be the repair. */
export const seesAsMuch = (sight: Sight, previous: Sight): boolean => sights.indexOf(sight) >= sights.indexOf(previous);

/** How long a change in Route 53 may take to reach the name servers, and what that adds to the waits for a member. */

/** Changes "generally" reach all name servers within this time (API reference: ChangeResourceRecordSets). */
export const usualPropagationMs = 60_000;

/** How long an agent waits for a change that is PENDING. */
export const longestPropagationMs = 120_000;

/** What a drain may add to a wait for a member, since `memberHealthyTimeoutSeconds` can be less than Route 53 needs. */
export const drainAllowanceMs = longestPropagationMs;

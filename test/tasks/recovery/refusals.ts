/** Matchers for the ways out of refusals. */
import { expect } from '@jest/globals';

/** Matches a `PreflightFailed` of a task's own handler, one of whose ways out amends the request with these fields. */
export const amendedBy = (input: object) => ({
  name: 'PreflightFailed',
  facts: { ways: expect.arrayContaining([expect.objectContaining({ kind: 'amend', input })]) },
});

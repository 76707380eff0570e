import { expect, test } from '@jest/globals';
import { userDataRevision } from '../../../../infra/cdk/members/revisions.ts';
import { statusText } from '../../../../infra/cli/status/print/plainText.ts';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { agent, healthy, instance } from './healthy.ts';

function statusWith(...revisions: (number | undefined)[]): string {
  const instances = revisions.map((revision, index) =>
    instance(index + 1, { agent: agent(index + 1, revision === undefined ? {} : { userDataRevision: revision }) }),
  );
  const facts = { ...healthy, group: { ...healthy.group, instances } };
  return statusText(facts, problemsOf(facts));
}

test('names the instances of 1.0 and what a rotation brings them, but not as a problem', () => {
  const text = statusWith(1, userDataRevision, 1);
  expect(text).toMatch(/^No problems found/);
  expect(text).toMatch(
    /: i-00000001, i-00000003\nOnly RotateInstances .*\n {2}an agent that runs without the data volume/,
  );
});

test('asks for no rotation of new instances, or of those whose agent does not report its user data', () => {
  expect(statusWith(userDataRevision, userDataRevision + 1, undefined)).not.toContain('Only RotateInstances');
});

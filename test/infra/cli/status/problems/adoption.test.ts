import { expect, test } from '@jest/globals';
import type { StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { warningsOf } from '../../../../../infra/cli/status/warnings/findWarnings.ts';
import { agent, healthy, instance } from '../healthy.ts';

const instances = [instance(1), instance(2, { agent: agent(2, { admitsOldPeers: true }) }), instance(3)];

test.each<[Partial<StatusFacts>, boolean]>([
  [{ adoption: 'serving' }, false],
  [{ adoption: 'adopted' }, true],
  [{ adoption: 'finished' }, true],
  [{}, true],
])('with %j, status announces the restart of a member that accepts old peers: %s', (phase, announces) => {
  const texts = warningsOf({ ...healthy, ...phase, group: { ...healthy.group, instances } }).map(({ text }) => text);
  expect(texts).toEqual(announces ? [expect.stringMatching(`Not restarted yet: ${instances[1]?.instanceId}$`)] : []);
});

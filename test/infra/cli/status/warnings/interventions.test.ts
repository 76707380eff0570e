import { expect, test } from '@jest/globals';
import type { Description } from '../../../../../agent/protocol.ts';
import type { StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { warnOfInterventions } from '../../../../../infra/cli/status/warnings/interventions.ts';
import { upkeepView } from '../../../../../infra/local/page/upkeep.ts';
import { partly } from '../../../../partly.ts';
import { agent, healthy, instance } from '../healthy.ts';

const pause = { instanceId: null, at: 'noon', until: 'one', who: 'the operator', reason: 'debugging' };
const withheld = [{ does: 'restart a hung etcd', at: 'half past' }];
const quiet = {
  health: { verdict: 'healthy' } as const,
  problems: [],
  foreignMembers: [],
  housekeeping: null,
  dns: null,
};
const obeying = partly<Description>({
  ...quiet,
  instanceId: 'i-1',
  waits: [],
  interventions: { pauses: [pause], withheld },
});

function warn(agents: readonly Description[], pauses: StatusFacts['pauses'] = []): readonly string[] {
  const instances = agents.map((agent) => ({ agent }));
  return warnOfInterventions(partly({ group: { instances }, pauses })).map(({ text }) => text);
}

test('status has who, why and until when, and what was withheld', () => {
  expect(warn([obeying], [pause])).toEqual([
    'the cluster is paused until one by the operator: debugging',
    expect.stringMatching(/i-1 would restart a hung etcd/),
  ]);
});

test('the page shows the pause', () => {
  const instances = [instance(1, { agent: agent(1, obeying) })];
  expect(upkeepView({ ...healthy, group: { ...healthy.group, instances } }, null).paused).toEqual(warn([obeying]));
});

test('status says what a remedy waits for, and that a brake holds one', () => {
  const waits = [{ remedy: 'the restart', reason: 'i-2 is down', forMs: 120_000 }];
  const braked = [{ does: 'restart a hung etcd', at: 'noon', brakedUntil: 'one' }];
  expect(warn([partly({ instanceId: 'i-1', waits, interventions: { pauses: [], withheld: braked } })])).toEqual([
    expect.stringMatching(/i-1 would restart a hung etcd.* until one/),
    expect.stringMatching(/i-1, the restart has waited .*: i-2 is down/),
  ]);
});

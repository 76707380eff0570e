/** What the page shows for prepared facts of the status. */
import type { StatusFacts } from '../../../../infra/cli/status/facts.ts';
import { clusterHealth } from '../../../../infra/local/page/health.ts';
import { findChanges } from '../../../../infra/local/page/hosts.ts';
import { foreignView, memberView } from '../../../../infra/local/page/members.ts';
import { upkeepView } from '../../../../infra/local/page/upkeep.ts';
import type { MembersView } from '../../../../infra/local/page/views.ts';

export function showOnPage(facts: StatusFacts): MembersView {
  const own = facts.group.instances.map(({ instanceId, zone, state = 'running', agent }) =>
    memberView({ instanceId, zone, state, address: '' }, agent ?? { unanswered: 'silent' }),
  );
  const instanceIds = own.map(({ instanceId }) => instanceId);
  const upkeep = { ...upkeepView(facts, 'FAILED'), ...findChanges(facts, instanceIds) };
  const members = [...own, ...(upkeep.foreign ?? []).map(foreignView)];
  return { cluster: facts.cluster, health: clusterHealth(upkeep), upkeep, members };
}

import { expect, test } from '@jest/globals';
import type { CommandContext } from '../../../agent/commands/commandContext.ts';
import { createDrills } from '../../../agent/commands/drill/index.ts';
import type { AgentBasics } from '../../../agent/duties/runtime/basics.ts';
import { agentEnvironment, layoutBelow } from '../../../agent/host/layout.ts';
import { markersOnRoot } from '../../../agent/host/markers.ts';
import { newFolder } from '../../folders.ts';
import { partly } from '../../partly.ts';

test('an agent that resumes the failure of a drill neither repeats it, nor reports it as caused', async () => {
  const layout = layoutBelow(newFolder());
  markersOnRoot(layout.state).drill.write({ token: 7, causedAt: '2026-01-01T00:00:00Z' });
  const drills = createDrills(
    partly<AgentBasics>({ layout, identity: { instanceId: 'i-1' } }),
    agentEnvironment({ ETCD_AGENT_ROOT: layout.root, ETCD_AGENT_SUPERVISOR: 'child' }),
  );
  const context = partly<CommandContext>({ fencingToken: 7 });
  const interrupted = { name: 'DrillInterrupted' };
  await expect(drills.killEtcd(context)).rejects.toMatchObject(interrupted);
  await expect(drills.freeze({ seconds: 10, writeGapMs: 10_000 }, context)).rejects.toMatchObject(interrupted);
});

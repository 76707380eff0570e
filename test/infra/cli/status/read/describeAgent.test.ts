/** The commands and an agent that is older than they are. */
import { expect, test } from '@jest/globals';
import { describeAgent } from '../../../../../infra/cli/status/read/describeAgent.ts';
import { noteRegionOf } from '../../../../../tasks/aws/runCommand.ts';
import { answer, home, useScriptedAws } from '../../../../tasks/scriptedAws.ts';

useScriptedAws();

function describeAgentOf(agentVersion: string) {
  const reply = { accepted: true, entry: { outcome: { status: 'succeeded', result: { agentVersion } } } };
  answer({
    SendCommand: {},
    GetCommandInvocation: { Status: 'Success', StandardOutputContent: JSON.stringify(reply) },
  });
  noteRegionOf('i-1', home);
  return describeAgent('i-1', { QueryDocumentName: 'query' });
}

test('an agent from before 2.0 is refused with its release and the page to read', async () => {
  await expect(describeAgentOf('1.4.0+abcdef0')).rejects.toThrow(/1\.4\.0.*updating\.md#older-releases/);
  expect(await describeAgentOf('2.0.0+abcdef0')).toEqual({ agentVersion: '2.0.0+abcdef0' });
});

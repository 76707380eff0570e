/** Simulates the agents behind Run Command. */

import type { CommandEnvelope, MeasuredValues, OldClusterSurvey, Survey } from '../../agent/protocol.ts';
import { AwsError } from '../../infra/local/aws/wire/service.ts';
import type { Seen } from '../tasks/rotation/decide/rotationFacts.ts';
import { surveyOf } from '../tasks/shared/decide/surveys.ts';

export interface Agent extends Seen, Partial<Survey> {
  /** Whether the instance is not registered with Systems Manager. */
  readonly silent?: boolean;
  /** Afterwards, the agent reports the same as all others. Absent: never. */
  readonly forMs?: number;
  readonly surveyOldCluster?: OldClusterSurvey;
  /** The answers of `measureOldValues`, by its input `from`. */
  readonly oldValues?: Readonly<Record<string, MeasuredValues>>;
}

let agentOf: (instanceId: string) => Agent;
/** All commands except queries. */
export const commands: (CommandEnvelope & { readonly to: string })[] = [];

/** Sets what the agents report. By default, i-1, i-2 and i-3 are healthy members with etcd 3.5.36, and i-3 leads. */
export function setAgents(all: Agent = {}, each: Readonly<Record<string, Agent>> = {}): void {
  const sinceMs = Date.now();
  agentOf = (id) => (Date.now() - sinceMs < (each[id]?.forMs ?? Infinity) ? { ...all, ...each[id] } : all);
}

/** Returns the operations of Run Command in a region. */
export function runCommand(isInRegion: (instanceId: string) => boolean) {
  const replies: string[] = [];
  return {
    SendCommand({ InstanceIds: [to], Parameters }: { InstanceIds: [string]; Parameters: { payload: [string] } }) {
      const agent = agentOf(to);
      if (agent.silent || !isInRegion(to)) throw new AwsError('InvalidInstanceId', 'not in a valid state');
      const envelope: CommandEnvelope = JSON.parse(Buffer.from(Parameters.payload[0], 'base64').toString());
      const { survey } = surveyOf(to, agent, { clockMs: Date.now(), ...agent });
      const results: Readonly<Record<string, unknown>> = { ...agent, survey, describe: survey?.description };
      const result = 'from' in envelope.input ? agent.oldValues?.[envelope.input.from] : results[envelope.command];
      if (result === undefined) commands.push({ to, ...envelope });
      const reply = { accepted: true, id: envelope.id, entry: { outcome: { status: 'succeeded', result } } };
      return { Command: { CommandId: String(replies.push(JSON.stringify(reply)) - 1).padStart(36, '0') } };
    },
    GetCommandInvocation: ({ CommandId }: { CommandId: string }) => ({
      Status: 'Success',
      StandardOutputContent: replies[Number(CommandId)],
    }),
  };
}

/** The fake of the agents behind Run Command, for instances of the local AWS that have no processes. */

import type { CommandEnvelope, MeasuredValues, OldClusterSurvey, Survey } from '../../agent/protocol.ts';
import type { LocalRegion } from '../../infra/local/aws/localAws.ts';
import { documents } from '../../infra/local/aws/wire/documents.ts';
import { AwsError } from '../../infra/local/aws/wire/service.ts';
import { surveyOf } from '../tasks/cluster/decide/surveys.ts';
import type { Seen } from '../tasks/rotation/decide/rotationFacts.ts';
import { pass } from './time.ts';

export interface Agent extends Seen, Partial<Survey> {
  /** Whether the instance is not registered with Systems Manager. */
  readonly silent?: boolean;
  /** Afterwards, the agent reports the same as all others. Absent: never. */
  readonly forMs?: number;
  /** Default: the description in its survey. */
  readonly describe?: object;
  readonly surveyOldCluster?: OldClusterSurvey;
  /** The answers of `measureOldValues`, by its input `from`. */
  readonly oldValues?: Readonly<Record<string, MeasuredValues>>;
}

let agentOf: (instanceId: string) => Agent | undefined;
/** All commands and queries, also those that reached no agent. */
export const envelopes: (CommandEnvelope & { readonly instanceId: string })[] = [];
/** All commands except queries. */
export const commands: (CommandEnvelope & { readonly to: string })[] = [];

/** Sets what the agents report. By default, i-1, i-2 and i-3 are healthy members with etcd 3.5.36, and i-3 leads. */
export function setAgents(all: Agent = {}, each: Readonly<Record<string, Agent>> = {}): void {
  const sinceMs = Date.now();
  agentOf = (id) => (Date.now() - sinceMs < (each[id]?.forMs ?? Infinity) ? { ...all, ...each[id] } : all);
}

export function addAgent(instanceId: string, agent: Agent): void {
  const otherAgentOf = agentOf;
  agentOf = (id) => (id === instanceId ? agent : otherAgentOf(id));
}

export function resetAgents(): void {
  agentOf = () => undefined;
  for (const list of [envelopes, commands]) list.length = 0;
}

/** Lets the agents answer for the instances that EC2 or Auto Scaling knows in this region. */
export function answerCommands({ services, context }: Pick<LocalRegion, 'services' | 'context'>): void {
  const tables = ['ec2_instances', 'autoscaling_instances'].map((name) => documents(context.database, name));
  const replies: string[] = [];
  Object.assign(services.ssm.operations, {
    SendCommand({ InstanceIds: [to], Parameters }: { InstanceIds: [string]; Parameters?: { payload: [string] } }) {
      // The document for queries has no parameters.
      const envelope: CommandEnvelope = Parameters
        ? JSON.parse(Buffer.from(Parameters.payload[0], 'base64').toString())
        : { command: 'describe', id: 'query', input: {} };
      envelopes.push({ instanceId: to, ...envelope });
      const agent = agentOf(to);
      // Ends the time in which a task repeats its query.
      if (agent === undefined) pass(46_000);
      if (agent === undefined || agent.silent || tables.every((table) => table.get(to) === null))
        throw new AwsError('InvalidInstanceId', 'not registered');
      const { survey } = surveyOf(to, agent, { clockMs: Date.now(), ...agent });
      const results: Readonly<Record<string, unknown>> = { survey, describe: survey?.description, ...agent };
      const result = 'from' in envelope.input ? agent.oldValues?.[envelope.input.from] : results[envelope.command];
      if (result === undefined) commands.push({ to, ...envelope });
      const reply = { accepted: true, id: envelope.id, entry: { outcome: { status: 'succeeded', result } } };
      return { Command: { CommandId: String(replies.push(JSON.stringify(reply)) - 1).padStart(36, '0') } };
    },
    GetCommandInvocation: ({ CommandId }: { CommandId: string }) => ({
      Status: 'Success',
      StandardOutputContent: replies[Number(CommandId)],
    }),
  });
}

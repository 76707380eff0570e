/**
 * `etcd-agent`: the resident agent, and the command line that talks to it. Each verb imports its own code, so that
 * `command` and `status` load neither the agent nor the AWS SDK.
 */
import { agentEnvironment, layoutBelow } from './host/layout.ts';
import { sendToAgent } from './host/socket.ts';
import { type CommandReply, type Description, encodeCommand } from './protocol.ts';

const usage = `Usage: etcd-agent run              the resident agent (systemd starts it)
       etcd-agent command BASE64   sends one command to the agent and prints one line of JSON
       etcd-agent status           prints the state of this member
       etcd-agent install X.Y.Z    installs an etcd release, checked by its SHA-256
       etcd-agent --version
`;

/** The agent may be restarting. */
const callTimeoutMs = 15_000;

async function main(args: readonly string[]): Promise<number> {
  const [verb, payload, ...rest] = args;
  if (verb === '--version') return print(`etcd-agent ${(await import('./agent.ts')).agentVersion}\n`);
  if (verb === '--help' || verb === '-h') return print(usage);
  if (verb === 'run' && payload === undefined) {
    const { runAgent } = await import('./agent.ts');
    await runAgent(agentEnvironment(process.env));
    return never();
  }
  if (verb === 'command' && payload !== undefined && rest.length === 0) return command(payload);
  if (verb === 'status' && payload === undefined) return status();
  if (verb === 'install' && payload !== undefined && rest.length === 0) return install(payload);
  // Only for the agent itself.
  if (verb === 'restore' && payload === undefined) return restore();
  if (verb === 'hash' && payload === undefined) return hash();
  if (verb === 'freeze' && payload === undefined) return freeze();
  process.stderr.write(usage);
  return 2;
}

async function command(payload: string): Promise<number> {
  const reply = await sendCommand(payload);
  process.stdout.write(`${JSON.stringify(reply)}\n`);
  return reply.accepted ? 0 : 1;
}

/** Removes line breaks, since the socket takes one line per command. */
async function sendCommand(payload: string): Promise<CommandReply> {
  const { run } = layoutBelow(agentEnvironment(process.env).root);
  return JSON.parse(await sendToAgent(run, payload.replaceAll('\n', ' '), callTimeoutMs)) as CommandReply;
}

async function install(version: string): Promise<number> {
  const { installRelease } = await import('./host/installProcess.ts');
  return print(`${await installRelease(agentEnvironment(process.env), version)}\n`);
}

async function restore(): Promise<number> {
  const { restoreForAgent } = await import('./restore/restoreProcess.ts');
  await restoreForAgent(agentEnvironment(process.env));
  // The standard input is still open.
  process.exit(0);
}

async function hash(): Promise<number> {
  const { hashForAgent } = await import('./duties/comparison/fileHash/hashProcess.ts');
  // Writes to a pipe are synchronous on Linux.
  print(`${JSON.stringify(await hashForAgent())}\n`);
  // The standard input is still open.
  process.exit(0);
}

async function freeze(): Promise<number> {
  const { freezeForAgent } = await import('./commands/drill/freezeProcess.ts');
  print(`${JSON.stringify(await freezeForAgent(agentEnvironment(process.env)))}\n`);
  // The standard input is still open.
  process.exit(0);
}

async function status(): Promise<number> {
  const id = `status/${process.pid}/${Date.now()}`;
  const reply = await sendCommand(encodeCommand({ command: 'describe', id, input: {} }));
  if (!reply.accepted || reply.entry.outcome.status !== 'succeeded') {
    process.stderr.write(`${JSON.stringify(reply)}\n`);
    return 1;
  }
  const described = reply.entry.outcome.result as Description;
  print(statusText(described));
  return described.health.verdict === 'healthy' ? 0 : 1;
}

function statusText({ instanceId, cluster, phase, reason, etcd, member, health, problems }: Description): string {
  const reasons = health.verdict === 'healthy' ? [] : health.reasons.map((line) => `          ${line}`);
  const runs = etcd.pid === null ? 'not running' : `${etcd.version}, process ${etcd.pid}`;
  const lastExit = etcd.lastExit === null ? '' : `; last: ${etcd.lastExit}`;
  const leader = member?.isLeader ? 'leader' : `leader ${member?.leaderId}`;
  return [
    `member    ${instanceId} of cluster ${cluster}`,
    `agent     ${phase}: ${reason}`,
    `etcd      ${runs}; ${etcd.starts} starts, ${etcd.crashes} after a crash${lastExit}`,
    `cluster   ${member === null ? 'unknown' : `${member.clusterId}, version ${member.clusterVersion}, ${member.members.length} members, ${leader}`}`,
    `health    ${health.verdict}`,
    ...reasons,
    ...problems.map(({ text, heading }) => `problem   ${text} (docs/runbook.md#${heading})`),
    '',
  ].join('\n');
}

function print(text: string): number {
  process.stdout.write(text);
  return 0;
}

function never(): Promise<never> {
  return new Promise(() => {});
}

main(process.argv.slice(2)).then(
  (code) => {
    process.exitCode = code;
  },
  (error: Error) => {
    process.stderr.write(`etcd-agent: ${error.message}\n`);
    // What already runs would keep a half-started agent alive, and systemd would not restart it.
    process.exit(1);
  },
);

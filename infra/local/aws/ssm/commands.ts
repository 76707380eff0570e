/** Run Command: renders a document and runs it on instances, with one invocation per instance. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import type { AwsLinks } from '../../links/index.ts';
import type { Ec2 } from '../ec2/index.ts';
import { documents } from '../wire/documents.ts';
import { AwsError, type LocalContext, type Operation } from '../wire/service.ts';
import { type CommandDocument, checkParameters, type ParameterValues, renderScript } from './document.ts';

/** As in `StatusDetails`. */
type Status = 'Pending' | 'InProgress' | 'Success' | 'Failed' | 'TimedOut' | 'Undeliverable';

interface Invocation {
  readonly commandId: string;
  readonly instanceId: string;
  readonly documentName: string;
  readonly status: Status;
  readonly responseCode: number;
  readonly stdout: string;
  readonly stderr: string;
  /** ISO 8601 */
  readonly requested: string;
}

/** Maximum output in GetCommandInvocation, in characters (API_GetCommandInvocation). */
const stdoutLimit = 24_000;
const stderrLimit = 8_000;
/** Default `executionTimeout` of a document (monitor-commands). */
const executionTimeoutMs = 3_600_000;

interface SendCommandInput {
  readonly DocumentName: string;
  readonly InstanceIds?: readonly string[];
  readonly Parameters?: ParameterValues;
}

export function createCommands(
  context: LocalContext,
  ec2: Ec2,
  documentOf: (name: string) => CommandDocument,
  links: AwsLinks,
): Readonly<Record<string, Operation>> {
  const invocations = documents<Invocation>(context.database, 'ssm_invocations');
  const key = (commandId: string, instanceId: string) => `${commandId}/${instanceId}`;

  // The result of a command is unknown if the local AWS was closed while it ran.
  for (const invocation of invocations.all()) {
    if (invocation.status !== 'Pending' && invocation.status !== 'InProgress') continue;
    invocations.put(key(invocation.commandId, invocation.instanceId), {
      ...invocation,
      status: 'Undeliverable',
      responseCode: -1,
    });
  }

  /** The Systems Manager agent starts with the instance, before user data has run. */
  function requireManaged(instanceId: string): void {
    const instance = ec2.instances().find((candidate) => candidate.instanceId === instanceId);
    const isRegistered = (launchedAt: string) =>
      context.slow === undefined || Date.now() >= Date.parse(launchedAt) + context.slow.registrationMs;
    const isAlive = instance?.state === 'running' && !instance.deadHost && ec2.machine(instanceId) !== null;
    if (isAlive && isRegistered(instance.launchedAt)) return;
    throw new AwsError(
      'InvalidInstanceId',
      `Instances [[${instanceId}]] not in a valid state for account ${context.account}`,
    );
  }

  /** An instance that is cut off from Systems Manager receives the command when the cut ends. */
  function deliver(invocation: Invocation, script: string): void {
    if (!links.isCut(invocation.instanceId, 'ssm')) return run(invocation, script);
    void links.hold(invocation.instanceId, 'ssm').then(() => run(invocation, script));
  }

  function run(invocation: Invocation, script: string): void {
    const machine = ec2.machine(invocation.instanceId);
    if (machine === null) return finish(invocation, 'Undeliverable', -1, '', '');
    // The folder may not exist yet, because user data creates it.
    mkdirSync(machine.root, { recursive: true });
    const [shell = '', ...options] = machine.shell?.() ?? ['/bin/sh', '-c'];
    const child = spawn(shell, [...options, script], {
      cwd: machine.root,
      env: machine.environment,
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: executionTimeoutMs,
    });
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => (stdout = (stdout + chunk).slice(0, stdoutLimit)));
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => (stderr = (stderr + chunk).slice(0, stderrLimit)));
    child.once('error', (error) => finish(invocation, 'Failed', -1, stdout, error.message));
    child.once('close', (code) => finish(invocation, code === 0 ? 'Success' : 'Failed', code ?? -1, stdout, stderr));
  }

  function finish(invocation: Invocation, status: Status, responseCode: number, stdout: string, stderr: string): void {
    // The database closes before the command ends. The next start then marks the command as undeliverable.
    if (!context.database.isOpen) return;
    invocations.put(key(invocation.commandId, invocation.instanceId), {
      ...invocation,
      status,
      responseCode,
      stdout,
      stderr,
    });
  }

  return {
    SendCommand: ({ DocumentName, InstanceIds = [], Parameters = {} }: SendCommandInput) => {
      const content = documentOf(DocumentName);
      checkParameters(content, Parameters);
      if (InstanceIds.length === 0)
        throw new AwsError('InvalidInstanceId', 'InstanceIds must name at least one instance.');
      for (const instanceId of InstanceIds) requireManaged(instanceId);
      const commandId = randomUUID();
      const requested = new Date();
      for (const instanceId of InstanceIds) {
        const invocation: Invocation = {
          commandId,
          instanceId,
          documentName: DocumentName,
          status: 'InProgress',
          responseCode: -1,
          stdout: '',
          stderr: '',
          requested: requested.toISOString(),
        };
        invocations.put(key(commandId, instanceId), invocation);
        deliver(invocation, renderScript(content, Parameters));
      }
      return {
        Command: {
          CommandId: commandId,
          DocumentName,
          InstanceIds,
          Parameters,
          RequestedDateTime: requested,
          Status: 'Pending',
        },
      };
    },
    GetCommandInvocation: ({ CommandId, InstanceId }: { CommandId: string; InstanceId: string }) => {
      const invocation = invocations.get(key(CommandId, InstanceId));
      if (invocation === null)
        throw new AwsError('InvocationDoesNotExist', `The command ${CommandId} was not sent to ${InstanceId}.`);
      return {
        CommandId,
        InstanceId,
        DocumentName: invocation.documentName,
        // As reported from AWS: aws/amazon-ssm-agent, issue 316.
        Status: invocation.status === 'Undeliverable' ? 'Failed' : invocation.status,
        StatusDetails: invocation.status,
        ResponseCode: invocation.responseCode,
        StandardOutputContent: invocation.stdout,
        StandardErrorContent: invocation.stderr,
        ExecutionStartDateTime: invocation.requested,
      };
    },
  };
}

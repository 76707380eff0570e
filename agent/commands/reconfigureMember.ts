/** Changes the transport of a member, or its certificate authority, with the same safety checks as an upgrade. */

import { toStart } from '#model/process/arguments.ts';
import { Fault } from '#model/reports/faults.ts';
import { inactiveFunctionErrors, longestActivationMs } from '#model/reports/inactiveFunction.ts';
import { AwsCallError } from '../clients/aws/awsErrors.ts';
import { describeError } from '../host/errors.ts';
import { poll } from '../host/poll.ts';
import type { Commands, ReconfiguredMember } from '../protocol.ts';
import { type CommandContext, requireLock } from './commandContext.ts';
import { upgradeMember } from './upgradeMember.ts';

/** etcd reads its certificates at each handshake, so the first handshake shows the new one. */
const untilShown = { everyMs: 200, withinMs: 10_000 };
/** Only this command waits for an inactive signer. The duties try again by themselves, and must not delay a start. */
const untilActive = { everyMs: 5_000, withinMs: longestActivationMs };

/** @throws Fault `CertificatesNotIssued` if the signer returns no matching certificates; as upgradeMember */
export async function reconfigureMember(
  input: Commands['reconfigureMember']['input'],
  context: CommandContext,
): Promise<ReconfiguredMember> {
  const { identity, disk, transport } = context;
  const spec = disk.member();
  if (spec === null) throw new Fault('CommandFailed', `${identity.instanceId} is not a member`);
  await requireLock(context);
  if (input.transport !== 'plain') await obtainCertificates(input, context);
  // etcd restarts only if a file changed that it reads at its start.
  const read = input.transport === 'plain' ? null : transport.read(spec.version).onDisk;
  const start = { ...toStart(spec), transport: input.transport, read };
  const { downMs, waitedMs } = await upgradeMember({ ...start, timeoutMs: input.timeoutMs }, context);
  transport.present();
  if (input.transport !== 'plain') await requireShown(context);
  const { timeoutMs: _, ...security } = input;
  return { ...security, member: identity.instanceId, downMs, waitedMs };
}

async function obtainCertificates(
  input: Commands['reconfigureMember']['input'],
  context: CommandContext,
): Promise<void> {
  const buildFault = (why: string) =>
    new Fault('CertificatesNotIssued', `${context.identity.instanceId} has no matching certificates: ${why}`);
  async function attempt(): Promise<string | null> {
    try {
      await context.transport.obtain(input);
      return null;
    } catch (error) {
      if (error instanceof AwsCallError && inactiveFunctionErrors.includes(error.code)) return error.message;
      throw buildFault(describeError(error));
    }
  }
  await poll(untilActive, attempt, buildFault);
}

async function requireShown({ identity, transport }: CommandContext): Promise<void> {
  const failure = `etcd on ${identity.instanceId} does not serve its new certificate`;
  const attempt = async () => ((await transport.isShown()) ? null : failure);
  await poll(untilShown, attempt, (why) => new Fault('MemberNotUpgraded', why));
}

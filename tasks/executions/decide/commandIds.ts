import type { CommandName, WantedSecurity } from '../../../agent/protocol.ts';
import type { Hop } from '../../upgrade/tasks.ts';

/** Returns `execution/command/member/attempt`, with the name of the execution. */
export function commandId(executionArn: string, command: CommandName, member: string, attempt = 1): string {
  return `${executionArn.split(':').at(-1)}/${command}/${member}/${attempt}`;
}

/** Returns an id that differs after each redrive and each new plan, which keep the name of the execution. */
export function withRedrives(id: string, redrives = 0, replans = 0): string {
  return `${id}${redrives === 0 ? '' : `/redrive-${redrives}`}${replans === 0 ? '' : `/replan-${replans}`}`;
}

/** Returns an id that differs for each target configuration of a member. */
export function securityCommandId(executionArn: string, wanted: WantedSecurity, member: string): string {
  const short = (fingerprint: string) => fingerprint.slice(0, 12);
  const how = [wanted.transport, short(wanted.issuer), ...wanted.trusted.map(short)].join('-');
  return `${executionArn.split(':').at(-1)}/${how}/reconfigureMember/${member}`;
}

/**
 * Returns the id of a command within a hop. A resumed upgrade is another execution, so its ids differ. So do restarts
 * with other options.
 */
export function hopCommandId(executionArn: string, command: CommandName, hop: Hop, member: string): string {
  const { kind, to, snapshotCount, v2Api, deletesV2Keys } = hop;
  const how = `${snapshotCount}${v2Api ? '-v2' : ''}${deletesV2Keys ? '-delete' : ''}`;
  return `${executionArn.split(':').at(-1)}/${kind}-${to}-${how}/${command}/${member}`;
}

/** Returns the name of a hop's backups: at most 100 letters, digits and . _ - */
export function nameHopBackup(executionArn: string, { kind, to }: Hop): string {
  const execution = executionArn.split(':').at(-1) ?? '';
  return `${execution.slice(-60)}-before-${kind}-${to}`;
}

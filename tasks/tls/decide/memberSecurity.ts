/** The change of each member in ReconfigureMembers. Pure. */
import { certificatesFit } from '#model/security/transport.ts';
import type { MemberSecurity, WantedSecurity } from '../../../agent/protocol.ts';
import type { MemberChange } from '../../cluster/decide/nextMember.ts';

/** Returns whether a member has the target transport and certificates. */
export function fits(has: MemberSecurity, wanted: WantedSecurity): boolean {
  return has.transport === wanted.transport && certificatesFit(has, wanted);
}

export function reconfigureTo(wanted: WantedSecurity): MemberChange {
  return {
    step: 'reconfigure',
    change: 'reconfiguration',
    sets: 'its transport or its certificates',
    isDone: ({ security }) => fits(security, wanted),
    repairsSilent: false,
  };
}

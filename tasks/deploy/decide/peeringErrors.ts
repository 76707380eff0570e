/** Interprets AWS errors of the calls that connect or disconnect two regions. Pure. */
import type { PeeringCall } from '../../cluster/decide/peering.ts';

/** `again`: read the facts and plan again. `gone`: the resource no longer exists. */
export type Meaning = 'again' | 'gone' | 'failed';

/**
 * Transient errors: a new connection is not visible everywhere immediately, or another process made the same change.
 */
const passing =
  /NotFound|VPCAssociationNotFound|AlreadyExists|InvalidStateTransition|IncorrectState|ConcurrentModification|PriorRequestNotComplete/;

/**
 * Returns the meaning of an error.
 * @param error its name
 */
export function meaningOf({ call }: Pick<PeeringCall, 'call'>, error: string): Meaning {
  // The VPC no longer exists (Route 53: DisassociateVPCFromHostedZone), even if GetHostedZone still lists it.
  if (call === 'disassociateZone' && error === 'InvalidVPCId') return 'gone';
  return passing.test(error) ? 'again' : 'failed';
}

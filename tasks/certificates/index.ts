/** The Lambda functions of the certificate signer. */
import { checkNesting } from '../input/nesting.ts';
import { dispatch, type TaskEvent } from '../steps/dispatch.ts';
import type { ClientCertificateRequest, DismissalRequest } from './decide/clientCertificate.ts';
import type { RevocationRequest } from './decide/revocation.ts';
import { dismissClient } from './dismissClient.ts';
import { moveAuthority, authorityState as readAuthorities } from './moveAuthority.ts';
import { revokeClient } from './revokeClient.ts';
import { signClient } from './signClient.ts';

export { handler as certifyClient } from './certifyClient.ts';
export { handler as certifyInstance } from './certifyInstance.ts';

/** Signs, dismisses or revokes a client for an operator, or runs a task of RotateCertificateAuthority. */
export function signCertificates(
  event: ClientCertificateRequest | DismissalRequest | RevocationRequest | TaskEvent,
): Promise<unknown> {
  if ('task' in event) return dispatch({ readAuthorities, moveAuthority }, event);
  checkNesting('the payload', event);
  if ('revokeClient' in event) return revokeClient(event);
  return 'dismissClient' in event ? dismissClient(event) : signClient(event);
}

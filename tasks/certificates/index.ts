/** The Lambda functions of the certificate signer. */
import { dispatch, type TaskEvent } from '../shared/dispatch.ts';
import type { ClientCertificateRequest } from './decide/clientCertificate.ts';
import { moveAuthority, authorityState as readAuthorities } from './moveAuthority.ts';
import { signClient } from './signClient.ts';

export { handler as certifyClient } from './certifyClient.ts';
export { handler as certifyInstance } from './certifyInstance.ts';

/** Signs a client certificate for an operator, or runs a task of RotateCertificateAuthority. */
export const signCertificates = (event: ClientCertificateRequest | TaskEvent): Promise<unknown> =>
  'task' in event ? dispatch({ readAuthorities, moveAuthority }, event) : signClient(event);

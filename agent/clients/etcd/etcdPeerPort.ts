/** Tests the peer port of a member, as another member connects to it. */
import { exchange, type TlsIdentity } from '../http.ts';

/**
 * Sends a request on a new connection. Any response shows that the port is open and accepts the certificate: etcd 2.0
 * has no `/version` there. etcd would log each connection that ends without a TLS handshake.
 * @param tls null: plain HTTP
 * @throws Error if there is no response
 */
export async function probePeerPort(peerUrl: string, tls: TlsIdentity | null, timeoutMs: number): Promise<void> {
  await exchange({ method: 'GET', url: `${peerUrl}/version`, timeoutMs, newConnection: true, ...(tls && { tls }) });
}

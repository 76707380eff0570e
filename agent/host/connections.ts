/** Lists TCP connections from /proc/net/tcp (Linux: Documentation/networking/proc_net_tcp.rst). */
import { readFile } from 'node:fs/promises';
import { readIfThere } from './files.ts';

export interface Endpoint {
  /** IPv4 */
  readonly address: string;
  readonly port: number;
}

/** Returns the IPv4 addresses that are connected to a local endpoint, or whose connection is being closed. */
export function listConnectedAddresses(local: Endpoint): readonly string[] {
  return findRemoteAddresses(readIfThere('/proc/net/tcp') ?? '', local, '');
}

/** Returns the address of each connection that the server still holds: ESTABLISHED or CLOSE_WAIT. The table can be long. */
export async function readOpenConnections(local: Endpoint): Promise<readonly string[]> {
  return findRemoteAddresses(await readFile('/proc/net/tcp', 'latin1'), local, '\\w{4} 0[18]');
}

/** @param rest a pattern for the remote port and the state */
function findRemoteAddresses(table: string, local: Endpoint, rest: string): readonly string[] {
  const rows = table.matchAll(new RegExp(`: ${formatEndpoint(local)} (\\w{8}):${rest}`, 'g'));
  const remote = [...rows].map(([, address = '']) => Buffer.from(address, 'hex').reverse().join('.'));
  // The listening socket has no remote address.
  return remote.filter((address) => address !== '0.0.0.0');
}

/**
 * The kernel prints the four bytes as one number in the machine's byte order: little-endian on every Linux platform of
 * Node except s390x.
 */
export function formatEndpoint({ address, port }: Endpoint): string {
  const bytes = address.split('.').map((byte) => hex(Number(byte), 2));
  return `${bytes.reverse().join('')}:${hex(port, 4)}`;
}

function hex(number: number, digits: number): string {
  return number.toString(16).toUpperCase().padStart(digits, '0');
}

/**
 * One connection through a proxy: two local sockets and, between them, one lane for each direction. Setting it up takes
 * a round trip, as a TCP handshake does, although the client's kernel reports the connection at once. Each step of the
 * handshake counts from the time at which the one before was due, so that the proxy's own work does not add up.
 *
 * Limits: cut acknowledgements do not stop data in the other direction, and there are no keep-alive probes. Each
 * direction fails by itself.
 */
import type { Socket } from 'node:net';
import { createLane, type Parcel } from './lane.ts';
import type { Paces } from './rules.ts';

export interface ProxiedConnection {
  /** Applies at once, also to data in transit. */
  setPaces(paces: Paces): void;
  /** Resets the connection, as if its host had stopped. */
  reset(): void;
}

/**
 * @param client connected and paused; both sockets have `allowHalfOpen`
 * @param dial connects to the server once the first packet has arrived
 * @param onGone called once, after both sockets have closed
 */
export function proxyConnection(
  client: Socket,
  paces: Paces,
  dial: () => Socket,
  onGone: () => void,
): ProxiedConnection {
  let { there, back } = paces;
  let server: Socket | null = null;
  let established = false;

  const toServer = createLane(there, {
    deliver: (parcel, dueMs) => (parcel === 'open' ? open(dueMs) : hand(parcel, server)),
    space: (hasSpace) => (hasSpace ? client.resume() : client.pause()),
    expired: reset,
  });
  const toClient = createLane(back, {
    deliver: (parcel, dueMs) => (parcel === 'opened' ? opened(dueMs) : hand(parcel, client)),
    space: (hasSpace) => (hasSpace ? server?.resume() : server?.pause()),
    expired: reset,
  });

  /** The first packet has arrived. The packets behind it wait in the lane for the server's answer. */
  function open(dueMs: number): boolean {
    server = dial().setNoDelay();
    const refuse = () => toClient.push('reset', dueMs);
    server.once('error', refuse).once('connect', () => {
      server?.off('error', refuse);
      toClient.push('opened', dueMs);
    });
    server.on('drain', () => toServer.resume());
    read(server, toClient, () => toClient.push('end'));
    return false;
  }

  function opened(dueMs: number): boolean {
    established = true;
    toServer.resume(dueMs);
    return true;
  }

  /**
   * The client closed during the delayed handshake: on a real network it would never have been connected, so the server
   * is not informed.
   */
  function clientEnded(): void {
    if (!established && (there.cut || back.cut)) reset();
    else toServer.push('end');
  }

  function read(socket: Socket, lane: typeof toServer, ended: () => void): void {
    let whole = false;
    socket.on('data', (bytes: Buffer) => lane.push(bytes));
    socket.once('end', () => {
      whole = true;
      ended();
    });
    // The 'close' event follows, and handles the error.
    socket.on('error', () => {});
    socket.once('close', (failed: boolean) => {
      if (failed || !whole) lane.push('reset');
      (lane === toServer ? toClient : toServer).close();
      // The server has never seen this client.
      if (!established) server?.resetAndDestroy();
      onClosed();
    });
  }

  function onClosed(): void {
    if (!client.closed) return;
    if (server === null) toServer.close();
    if (server === null || server.closed) onGone();
  }

  function reset(): void {
    toServer.close();
    toClient.close();
    client.resetAndDestroy();
    server?.resetAndDestroy();
  }

  client.setNoDelay();
  client.on('drain', () => toClient.resume());
  toServer.push('open');
  read(client, toServer, clientEnded);
  client.resume();

  return {
    setPaces(next) {
      ({ there, back } = next);
      toServer.setPace(there);
      toClient.setPace(back);
    },
    reset,
  };
}

/** @returns false if the socket's buffer is full */
function hand(parcel: Parcel, to: Socket | null): boolean {
  if (to === null || to.destroyed) return true;
  if (parcel === 'reset') to.resetAndDestroy();
  else if (parcel === 'end') to.end();
  else if (typeof parcel !== 'string') return to.write(parcel);
  return true;
}

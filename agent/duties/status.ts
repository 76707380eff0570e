/** Serves `GET /status` and `GET /health` on a loopback address. */
import { createServer, type Server } from 'node:http';
import { describeError } from '../host/errors.ts';
import { type Description, statusPort } from '../protocol.ts';

/** Allowed Host headers. A web page that resolves its name to this address (DNS rebinding) sends another one. */
function listAllowedHosts(address: string): readonly string[] {
  const names = address === '127.0.0.1' ? [address, 'localhost'] : [address];
  return names.map((name) => `${name}:${statusPort}`);
}

/**
 * Listens on the address.
 * @param describe returns the current description, or the last one if a new one takes too long
 */
export function startStatus(address: string, describe: () => Promise<Description>): Promise<Server> {
  const hosts = listAllowedHosts(address);
  const server = createServer((request, response) => {
    if (!hosts.includes(request.headers.host ?? '')) {
      response.writeHead(403, { 'content-type': 'text/plain' }).end(`Host: only ${hosts.join(' or ')}\n`);
      return;
    }
    if (request.method !== 'GET' || (request.url !== '/status' && request.url !== '/health')) {
      response.writeHead(404, { 'content-type': 'text/plain' }).end('GET /status or GET /health\n');
      return;
    }
    describe().then(
      (description) => {
        const healthy = description.health.verdict === 'healthy';
        const status = request.url === '/health' && !healthy ? 503 : 200;
        const body = request.url === '/health' ? description.health : description;
        response.writeHead(status, { 'content-type': 'application/json' }).end(`${JSON.stringify(body)}\n`);
      },
      (error: Error) => response.writeHead(500, { 'content-type': 'text/plain' }).end(`${describeError(error)}\n`),
    );
  });
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(statusPort, address, () => resolve(server));
  });
}

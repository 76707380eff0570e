/** Answers calls to etcd from a function, for duties that create their own clients. */
import { once } from 'node:events';
import { createServer as httpServer } from 'node:http';
import { createServer as http2Server } from 'node:http2';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { onTestFinished, vi } from 'vitest';
import { methodAt } from '../../../agent/clients/etcd/etcdMethods.ts';
import { decode, encode } from '../../../agent/clients/etcd/protobuf.ts';

/** Returns the body of the response, or throws etcd's error. @param path without the gateway's prefix */
type Answer = (path: string, body: Record<string, unknown>) => object | string;

/** Serves HTTP, and `HashKV` by gRPC, until the test ends. @returns `127.0.0.HOST:PORT` */
export async function gatewayStub(host: number, answer: Answer): Promise<string> {
  const gateway = httpServer(async (request, response) => {
    const body = await text(request);
    try {
      const result = answer(request.url?.replace(/^\/v3\w*/, '') ?? '', body.startsWith('{') ? JSON.parse(body) : {});
      response.end(typeof result === 'string' ? result : JSON.stringify(result));
    } catch (error) {
      response.writeHead(Number((error as Error).cause ?? 503)).end(JSON.stringify({ message: String(error) }));
    }
  });
  const grpc = http2Server(async (request, response) => {
    const path = '/maintenance/hashkv';
    const body = decode(methodAt(path).request, (await buffer(request)).subarray(5));
    try {
      const message = encode(methodAt(path).response, answer(path, body) as never);
      response.addTrailers({ 'grpc-status': '0' });
      response.end(Buffer.concat([Buffer.from([0, 0, 0, 0, message.length]), message]));
    } catch {
      response.writeHead(200, { 'grpc-status': '14' }).end();
    }
  });
  const sockets: Socket[] = [];
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.push(socket);
    socket.once('readable', () => {
      const first: Buffer = socket.read() ?? Buffer.alloc(0);
      socket.unshift(first);
      (first.includes('PRI * HTTP/2') ? grpc : gateway).emit('connection', socket);
    });
  });
  await once(server.listen(0, `127.0.0.${host}`), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return `127.0.0.${host}:${(server.address() as AddressInfo).port}`;
}

/** @returns a function that returns the longest timeout of the calls from now on, in milliseconds */
export function watchTimeouts(): () => number {
  const timeout = vi.spyOn(AbortSignal, 'timeout');
  onTestFinished(() => timeout.mockRestore());
  return () => Math.max(...timeout.mock.calls.flat());
}

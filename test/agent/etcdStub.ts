/** An etcd that gives prepared answers over real connections, for duties and commands that create their own clients. */
import { once } from 'node:events';
import { createServer as httpServer, type IncomingHttpHeaders } from 'node:http';
import { createServer as http2Server } from 'node:http2';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { type TlsOptions, createServer as tlsServer } from 'node:tls';
import { requestOf, responseOf } from '../fakes/grpcAsJson.ts';
import { deadlines } from '../fakes/time.ts';
import { onTestFinished } from '../jest/lifecycle.ts';

/** Returns the body of the response, or throws etcd's error, whose `cause` can be a status. @param path without the gateway's prefix */
type Answer = (path: string, body: Record<string, unknown>, call: Call) => object | string;

interface Call {
  readonly request: { readonly method?: string | undefined; readonly headers: IncomingHttpHeaders };
  readonly response: { setHeader(name: string, value: string): unknown };
  /** The body of an HTTP request. Absent for gRPC. */
  readonly text?: string;
}

const statusOf = (error: unknown) => Number((error as Error).cause ?? 503);

/** Serves HTTP and gRPC until the test ends. Calls do not time out. @returns `127.0.0.HOST:PORT` */
export async function startEtcdStub(host: number, answer: Answer, tls?: TlsOptions): Promise<string> {
  deadlines();
  const gateway = httpServer(async (request, response) => {
    const body = await text(request);
    try {
      const path = request.url?.replace(/^\/v3\w*/, '') ?? '';
      const result = answer(path, body.startsWith('{') ? JSON.parse(body) : {}, { request, response, text: body });
      response.end(typeof result === 'string' ? result : JSON.stringify(result));
    } catch (error) {
      response.writeHead(statusOf(error)).end(JSON.stringify({ message: String(error) }));
    }
  });
  const grpc = http2Server(async (request, response) => {
    const [path, body] = requestOf(request.url, await buffer(request));
    const reply = (status: number, text: string) => {
      const { frame, trailers } = responseOf(path, status, text);
      response.addTrailers(trailers);
      response.end(frame);
    };
    try {
      const result = answer(path, body, { request, response });
      reply(200, typeof result === 'string' ? result : JSON.stringify(result));
    } catch (error) {
      reply(statusOf(error), String(error));
    }
  });
  const sockets: Socket[] = [];
  const accept = (socket: Socket) => {
    sockets.push(socket);
    socket.once('readable', () => {
      const first: Buffer = socket.read() ?? Buffer.alloc(0);
      socket.unshift(first);
      (first.includes('PRI * HTTP/2') ? grpc : gateway).emit('connection', socket);
    });
  };
  const how = { noDelay: true, ALPNProtocols: ['h2', 'http/1.1'], ...tls };
  const server = tls ? tlsServer(how, accept) : createServer(how, accept);
  await once(server.listen(0, `127.0.0.${host}`), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return `127.0.0.${host}:${(server.address() as AddressInfo).port}`;
}

/** By method and path, such as `GRPC /kv/put`: the body of the response, or its status alone. */
export type Answers = Record<string, object | number | ((body: string) => object | number)>;

/** As `startEtcdStub`, with a table of answers. It returns 404 for other requests, and lists all by method and path. */
export async function fakeEtcd(answers: Answers): Promise<{ address: string; requests: string[] }> {
  const requests: string[] = [];
  const address = await startEtcdStub(1, (path, body, { request, text }) => {
    const name = `${text === undefined ? 'GRPC' : request.method} ${path}`;
    requests.push(name);
    const known = answers[name] ?? 404;
    const answer = typeof known === 'function' ? known(text ?? JSON.stringify(body)) : known;
    if (typeof answer === 'number') throw new Error('refused', { cause: answer });
    return answer;
  });
  return { address, requests };
}

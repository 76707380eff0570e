/** `node:dns` of a simulated process: its resolver queries simulated servers over TCP. */
import { decode, encode, type RecordType, type SrvAnswer, type StringAnswer } from 'dns-packet';
import { fault } from './fault.ts';
import type { SimulatedProcess } from './machine.ts';
import { routeTo } from './route.ts';

export function dnsOf(owner: SimulatedProcess): object {
  class Resolver {
    #server = '';
    setServers([server = '']: readonly string[]): void {
      this.#server = server;
    }
    async resolve4(name: string): Promise<readonly string[]> {
      return (await this.#query<StringAnswer>(name, 'A')).map(({ data }) => data);
    }
    async resolveSrv(name: string): Promise<readonly object[]> {
      const answers = await this.#query<SrvAnswer>(name, 'SRV');
      return answers.map(({ data: { target, ...rest } }) => ({ ...rest, name: target }));
    }

    #query<Answer>(name: string, type: RecordType): Promise<readonly Answer[]> {
      const query = encode({ type: 'query', id: 1, questions: [{ type, name }] });
      const length = Buffer.alloc(2);
      length.writeUInt16BE(query.length);
      return new Promise((resolve, reject) => {
        const wire = owner.machine.network.connect(routeTo(owner, this.#server), this.#server);
        owner.hold(wire);
        wire.once('error', reject);
        wire.once('data', (message: Buffer) => {
          wire.destroy();
          const answers = (decode(message.subarray(2)).answers ?? []).filter((answer) => answer.type === type);
          if (answers.length > 0) resolve(answers as readonly unknown[] as readonly Answer[]);
          else reject(fault('ENOTFOUND', `query${type} ${name}`));
        });
        wire.write(Buffer.concat([length, query]));
      });
    }
  }
  return { promises: { Resolver } };
}

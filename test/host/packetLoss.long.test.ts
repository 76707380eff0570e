/** The rows of sickMatrix.ts for lost packets. The members are local processes, in the network namespace of the hosts. */
import { beforeAll } from '@jest/globals';
import { expectSurvived, openMatrixCluster, singleVictims } from '../cluster/repair/sickMatrix.ts';
import { whyNoGo } from '../goProgram.ts';
import { testIf } from '../jest/lifecycle.ts';
import { ofImage } from './image.ts';
import { isApart } from './namespaces.ts';
import { run } from './programs.ts';

function runApart(...command: string[]): Promise<string> {
  if (!isApart()) throw new Error('packets are only dropped in a namespace of the test: run it with npm test');
  return run(...command);
}

beforeAll(() => runApart(...ofImage('usr/bin/ip'), 'link', 'set', 'lo', 'up'));

testIf(whyNoGo() === null).each(singleVictims)('every twentieth packet of %s is lost', async (victim) => {
  await expectSurvived(await openMatrixCluster(), victim, {
    name: '5 % of packets lost',
    async begin({ instanceId, address }) {
      const drop = (end: 's' | 'd') => `ip ${end}addr ${address} tcp ${end}port 2379-2380 numgen random mod 20 0 drop;`;
      const chain = `chain loss { type filter hook input priority 0; ${drop('s')} ${drop('d')} }`;
      await runApart('nft', `table ip ${instanceId} { ${chain}; }`);
      return () => runApart('nft', `delete table ip ${instanceId}`);
    },
    diagnosis: { condition: 'slow', cause: 'network' },
    mayGoUnnoticed: true,
    movesLeader: false,
  });
});

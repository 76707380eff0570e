/** The rows of sickMatrix.ts for a slow network. test/host/packetLoss.long.test.ts has those for lost packets. */
import { peers } from '../../../infra/local/links/places.ts';
import { testIf } from '../../jest/lifecycle.ts';
import { expectSurvived, openMatrixCluster, singleVictims, whyNoMatrix } from './sickMatrix.ts';

const why = await whyNoMatrix();
if (why !== null) process.stderr.write(`Slow links are not tested: ${why}\n`);

testIf(why === null).each(singleVictims)('200 ms of delay of %s', async (victim) => {
  const cluster = await openMatrixCluster({ links: true });
  const { links } = cluster.localAws;
  await expectSurvived(cluster, victim, {
    name: '200 ms of delay',
    async begin({ instanceId }) {
      await links.set({ from: instanceId, to: peers, delayMs: 200 });
      await links.set({ from: peers, to: instanceId, delayMs: 200 });
      return () => links.reset();
    },
    diagnosis: { condition: 'slow', cause: 'network' },
    movesLeader: true,
  });
});

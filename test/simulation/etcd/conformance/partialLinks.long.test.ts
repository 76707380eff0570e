/** Holds the model of etcd to the real one while single links fail. */
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { cachePath, resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { currentReleases } from '../../../etcdVersions.ts';
import { bundled } from '../../machinery/node/bundle.ts';
import { createSimulation, simulatedReleases } from '../../machinery/simulatedMachine.ts';
import { failSingleLinks } from './partialLinks.ts';

// The local AWS uses the networks from 127.1 to 127.126.
const cases = ['3.4.15', ...currentReleases].map((version, index) => ({ version, network: `127.0.${240 + index}` }));
const binaries: Record<string, string> = {};
const ofModel = new Map<string, object>();

beforeAll(async () => {
  for (const { version } of cases) binaries[version] = await resolveEtcd(version);
  simulatedReleases();
  const bundle = await bundled(join(import.meta.dirname, 'partialLinks.ts'));
  for (const { version, network } of cases) {
    const { load, passTime } = createSimulation({ seed: 1, keepTrace: false, packages: {} });
    const simulated = load(bundle).failSingleLinks as typeof failSingleLinks;
    const models = { [version]: cachePath('etcd', version) };
    ofModel.set(version, await passTime(simulated({ version, network, binaries: models })));
  }
});

test.concurrent.each(cases)('the model agrees with etcd $version while single links fail', async (one) => {
  const real = await failSingleLinks({ ...one, binaries });
  expect(ofModel.get(one.version)).toEqual(real);
  expect(real).toMatchObject({
    closedFollower: ['i-1', 'i-2', 'i-3'],
    closedLeader: [['i-1'], { seconds: 0 }],
    removalOverCut: 'etcdserver: unhealthy cluster',
  });
});

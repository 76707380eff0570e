/** Holds the model of etcd to the real one: both must give the same answers. `SEED=7` chooses other sequences. */
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { cachePath, resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { ladder } from '../../../etcdVersions.ts';
import { expectLabelled } from '../../../jest/expectations.ts';
import { bundled } from '../../machinery/node/bundle.ts';
import { createSimulation, simulatedReleases } from '../../machinery/simulatedMachine.ts';
import { restartWithoutQuorum } from './restart.ts';
import { transcriptOf } from './sequence.ts';

const versions = ladder.slice(ladder.indexOf('2.3.8'));
const sequences = versions.map((from, index) => ({
  from,
  to: versions[index + 1] ?? from,
  seed: 100 * Number(process.env.SEED ?? 1) + index,
  // The local AWS uses the networks from 127.1 to 127.126.
  network: `127.0.${200 + index}`,
}));
const restarts = versions.map((version, index) => ({ version, network: `127.0.${220 + index}` }));
const binaries: Record<string, string> = {};
const ofModel = new Map<string, readonly string[]>();
const restartsOfModel = new Map<string, object>();

beforeAll(async () => {
  for (const version of versions) binaries[version] = await resolveEtcd(version);
  simulatedReleases();
  const models = Object.fromEntries(versions.map((version) => [version, cachePath('etcd', version)]));
  const bundle = await bundled(join(import.meta.dirname, 'sequence.ts'));
  for (const sequence of sequences) {
    const { load, passTime } = createSimulation({ seed: sequence.seed, keepTrace: false, packages: {} });
    const simulated = load(bundle).transcriptOf as typeof transcriptOf;
    ofModel.set(sequence.from, await passTime(simulated({ ...sequence, binaries: models })));
  }
  const restartBundle = await bundled(join(import.meta.dirname, 'restart.ts'));
  for (const restart of restarts) {
    const { load, passTime } = createSimulation({ seed: 1, keepTrace: false, packages: {} });
    const simulated = load(restartBundle).restartWithoutQuorum as typeof restartWithoutQuorum;
    restartsOfModel.set(restart.version, await passTime(simulated({ ...restart, binaries: models })));
  }
});

test.concurrent.each(restarts)(
  'the model agrees with etcd $version after a restart without a quorum',
  async (restart) => {
    const real = await restartWithoutQuorum({ ...restart, binaries });
    expect(new Set(Object.values(real.withQuorum))).toEqual(new Set(['answered']));
    expect(restartsOfModel.get(restart.version)).toEqual(real);
  },
);

test.concurrent.each(sequences)('the model agrees with etcd $from, seed $seed', async (sequence) => {
  const expected = ofModel.get(sequence.from) ?? [];
  expect(expected.at(-1)).toContain(`version ${sequence.to.slice(0, 3)}.0`);
  const real = await transcriptOf({ ...sequence, binaries }, expected);
  expectLabelled(real, real.join('\n')).toEqual(expected.slice(0, real.length));
});

/** A seed that fails in a fresh clone has to fail in the same way for whoever replays it. */
import { randomInt } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { synthesizedAssembly } from '../../../../infra/local/start/assembly.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { bundled } from '../../machinery/node/bundle.ts';
import { createSimulation } from '../../machinery/simulatedMachine.ts';

async function drawAfterSynth(settings: Record<string, unknown>): Promise<number> {
  const { load, passTime, machine } = createSimulation({ seed: 1, keepTrace: false });
  const exported = load(await bundled(join(import.meta.dirname, '../../../../infra/local/start/assembly.ts')));
  const folder = await passTime((exported.synthesizedAssembly as typeof synthesizedAssembly)(settings));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return machine.chance.Math.random();
}

test('a seed gives the same numbers after a synth as with a cached assembly', async () => {
  const neverSynthesized = { cluster: `c${randomInt(1_000_000)}` };
  const afterSynth = await drawAfterSynth(neverSynthesized);
  expect(await drawAfterSynth(neverSynthesized)).toBe(afterSynth);
});

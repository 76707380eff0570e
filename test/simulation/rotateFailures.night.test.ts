/** Rotations that fail. */
import { testInSimulation } from './inSimulation.ts';

await testInSimulation('cluster/rotateFailures.manual.test.ts');

/** Rotations that fail. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/rotation/rotateFailureCases.ts');

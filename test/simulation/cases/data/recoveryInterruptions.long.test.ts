/** Stops RecoverCluster at each of its states. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/recovery/recoveryInterruptionCases.ts');

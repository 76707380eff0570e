/** Partitions of ten minutes. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/recovery/partitionCases.ts');

/** Partitions of ten minutes. */
import { testInSimulation } from './inSimulation.ts';

await testInSimulation('cluster/partition.test.ts');

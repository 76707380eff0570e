/** Deployments and deletions of a cluster in three regions. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/regions/threeRegionStacks.ts');

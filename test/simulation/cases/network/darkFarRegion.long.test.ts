/** A cluster in three regions gives one up. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/regions/darkFarRegionCases.ts');

/** 4 + 1 with two zones at home. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/regions/twoZonesCases.ts');

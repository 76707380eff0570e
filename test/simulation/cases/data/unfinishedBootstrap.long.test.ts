import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/bootstrap/unfinishedCases.ts');

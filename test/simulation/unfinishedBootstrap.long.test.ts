import { testInSimulation } from './inSimulation.ts';

await testInSimulation('cluster/bootstrap/unfinishedCases.ts');

import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/autoScaling/bootstrapCases.ts');

import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/data/repeatedBootstrapCases.ts');

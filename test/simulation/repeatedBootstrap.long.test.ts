import { testInSimulation } from './inSimulation.ts';

await testInSimulation('simulation/repeatedBootstrapCases.ts');

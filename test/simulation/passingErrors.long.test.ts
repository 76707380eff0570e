import { testInSimulation } from './inSimulation.ts';

await testInSimulation('simulation/passingErrorCases.ts');

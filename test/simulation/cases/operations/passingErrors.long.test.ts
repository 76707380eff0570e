import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/operations/passingErrorCases.ts');

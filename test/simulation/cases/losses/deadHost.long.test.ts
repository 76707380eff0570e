import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/losses/deadHostCases.ts');

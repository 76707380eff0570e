import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/health/pageVerdictCases.ts');

/** Deployments that add or remove what an operation needs, in simulated time. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/deployments/operationCases.ts');

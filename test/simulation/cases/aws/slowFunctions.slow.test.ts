/** Deployments, commands and executions wait for new permissions and for inactive functions. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/aws/slowFunctionCases.ts');

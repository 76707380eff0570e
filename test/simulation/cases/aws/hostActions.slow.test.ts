/** Dead hosts and the actions of the EC2 console. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/aws/hostActionCases.ts');

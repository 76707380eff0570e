/** The calls of a cluster to AWS, while it is idle and while EC2 throttles it. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/aws/accountLoad.ts');

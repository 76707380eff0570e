/** What clients get from DNS while members restart and leave, with the propagation delay of Route 53. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/network/drains.ts');

/** Operations that replace instances, while the agents may not change the clients' names. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/network/staleNameCases.ts');

/** How often an upgrade queries the agents, and what the console shows while it waits. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/operations/upgradeWaitCases.ts');

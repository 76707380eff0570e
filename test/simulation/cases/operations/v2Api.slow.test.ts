/** How upgrades turn the v2 API off and on again, in simulated time. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/operations/v2ApiCases.ts');

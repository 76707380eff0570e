/** How upgrades turn the v2 API off and on again, in simulated time. */
import { testInSimulation } from './inSimulation.ts';

await testInSimulation('simulation/v2ApiCases.ts');

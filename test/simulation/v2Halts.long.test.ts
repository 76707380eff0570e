/** Halts of upgrades that turn the v2 API off, in simulated time. */
import { testInSimulation } from './inSimulation.ts';

await testInSimulation('simulation/v2HaltCases.ts');

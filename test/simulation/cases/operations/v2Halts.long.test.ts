/** Halts of upgrades that turn the v2 API off, in simulated time. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/operations/v2HaltCases.ts');

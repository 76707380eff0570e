/** Drills in simulated time, where their limits can be asserted. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/health/drills.ts');

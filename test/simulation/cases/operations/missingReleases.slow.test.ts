/** Releases that cannot be installed, in simulated time. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/operations/missingReleaseCases.ts');

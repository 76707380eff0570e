/** Each option of an upgrade on each of its paths, in simulated time. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/operations/upgradeOptionCases.ts');

/** A cluster whose DNS names a clone has taken. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/data/replacedClusterCases.ts');

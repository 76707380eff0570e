/** MultiregionMigration in three regions. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/regions/threeRegionMoveCases.ts');

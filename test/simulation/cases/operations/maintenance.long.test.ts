/** Maintenance that runs out of time, or is disturbed. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/maintenance/maintenanceCases.ts');

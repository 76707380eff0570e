/** Which image Maintenance and other launches use. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/maintenance/maintenanceImageCases.ts');

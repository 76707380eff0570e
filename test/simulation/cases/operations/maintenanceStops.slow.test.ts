/** What an operator has stopped or taken back, no window repeats. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/maintenance/maintenanceStopCases.ts');

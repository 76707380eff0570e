/** What an operator has stopped or taken back, no window repeats. */
import { testInSimulation } from './inSimulation.ts';

await testInSimulation('cluster/maintenance/maintenanceStopCases.ts');

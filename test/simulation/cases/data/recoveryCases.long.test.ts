/** Recoveries that are refused, or begun while a member joins. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/recovery/recoveryConflictCases.ts');

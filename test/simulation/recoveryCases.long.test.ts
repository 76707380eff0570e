/** Recoveries that are refused, or begun while a member joins. */
import { testInSimulation } from './inSimulation.ts';

await testInSimulation('cluster/recovery/recoveryConflictCases.ts');

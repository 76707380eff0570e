/** AWS returns partial or stale results, or errors. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/repair/answers.long.test.ts');

/** Deletions of the stack during a rotation, or without a quorum. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/deployment/deletionCases.ts');

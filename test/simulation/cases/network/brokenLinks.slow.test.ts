/** Closed, cut and slow links between three regions. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/regions/brokenLinkCases.ts');

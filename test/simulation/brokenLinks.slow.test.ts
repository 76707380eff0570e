/** Closed, cut and slow links between three regions. */
import { testInSimulation } from './inSimulation.ts';

await testInSimulation('cluster/regions/brokenLinkCases.ts');

/** The calls of a cluster to AWS, while it is idle and while it loses a zone. `FIGURES=1` prints them. */
import { testInSimulation } from './inSimulation.ts';

await testInSimulation('simulation/accountLoad.ts');

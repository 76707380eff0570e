/** The alarm for frequent elections needs a quarter of an hour. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/monitoring/electionCases.ts');

/** What Auto Scaling does by itself. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/rotation/zoneCases.ts');

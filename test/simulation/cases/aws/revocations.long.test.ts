/** A series of revocations. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/aws/revocationCases.ts');

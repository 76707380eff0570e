/** A series of revocations. */
import { testInSimulation } from './inSimulation.ts';

await testInSimulation('simulation/revocationCases.ts');

/** A member in the minority sheds its clients. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/network/minorityCases.ts');

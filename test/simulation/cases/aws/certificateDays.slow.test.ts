/** A deployment that raises `certificateDays`. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/aws/certificateDaysCases.ts');

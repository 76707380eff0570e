/** The readers of alarms in simulated time, because CloudWatch needs minutes. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/health/alarmReaders.ts');

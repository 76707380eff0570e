/** The application's alarms as the gate of an upgrade, in simulated time. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/operations/alarmGateCases.ts');

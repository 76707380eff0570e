/** Upgrades with invalid input, a stop or a lost instance. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/upgrade/upgradeFaultCases.ts');

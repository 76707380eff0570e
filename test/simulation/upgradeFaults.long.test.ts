/** Upgrades with invalid input, a stop or a lost instance. */
import { testInSimulation } from './inSimulation.ts';

await testInSimulation('cluster/upgrade/upgradeFaultCases.ts');

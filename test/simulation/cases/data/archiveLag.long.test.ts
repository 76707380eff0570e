/** The archive's lag, and the takeovers for parts that are not stored. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/data/archiveLagCases.ts');

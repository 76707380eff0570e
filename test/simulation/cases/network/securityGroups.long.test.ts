/** Clusters whose members reach each other only as their deployed security groups allow. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/network/securityGroupCases.ts');

import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/losses/unstartedVoterCases.ts');

import { testInSimulation } from '../inSimulation.ts';

await testInSimulation('simulation/losses/switchedOffCases.ts');

/** Members that hang or crawl. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('simulation/cases/health/sickCases.ts');

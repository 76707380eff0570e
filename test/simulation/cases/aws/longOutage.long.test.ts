/** A busy cluster through three hours without DynamoDB, and without all of AWS. `MINUTES=28` shortens the outages. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

// Only for a test that hangs: the file takes 25 minutes on an idle machine, and several times that on a full one.
await testInSimulation('simulation/cases/aws/longOutageCases.ts', 7_200_000);

/** RotateCertificateAuthority that is stopped at each of its states. */
import { testInSimulation } from './inSimulation.ts';

await testInSimulation('cluster/tls/authorityInterruptionCases.ts');

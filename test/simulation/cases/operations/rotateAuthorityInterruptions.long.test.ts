/** RotateCertificateAuthority that is stopped at each of its states. */
import { testInSimulation } from '../../machinery/inSimulation.ts';

await testInSimulation('cluster/tls/authorityInterruptionCases.ts');

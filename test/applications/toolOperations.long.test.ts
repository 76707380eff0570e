/** The applications that operations.long.test.ts leaves out. */
import { testPlannedOperations } from './throughSteps.ts';

testPlannedOperations('toolOperations', ['Vault', 'etcdctl']);

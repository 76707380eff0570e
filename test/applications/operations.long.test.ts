/**
 * toolOperations.long.test.ts has the other applications. All five at once fill two slow cores: the local AWS then misses
 * the agents' timeouts, and a rotation takes 18 minutes.
 */
import { testPlannedOperations } from './throughSteps.ts';

testPlannedOperations('operations', ['Kubernetes', 'Patroni', 'Go']);

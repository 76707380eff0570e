/** The tasks of the operations, against one local AWS: opening it takes longer than the tests of an operation. */
import { describe } from '@jest/globals';
import { adoptionTests } from './adoption.ts';
import { adoptionPlanTests } from './adoptionPlan.ts';
import { awsTests } from './aws.ts';
import { commandTests } from './commands.ts';
import { fencingTests } from './fencing.ts';
import { planTests } from './plans.ts';
import { redriveTests } from './redrives.ts';
import { regionTests } from './regions.ts';
import { rotationTests } from './rotation.ts';
import { useObservedCluster } from './runTask.ts';
import { tlsTests } from './tls.ts';
import { upgradeTests } from './upgrade.ts';

useObservedCluster();

describe('fencing', fencingTests);
describe('commands', commandTests);
describe('plans', planTests);
describe('rotation', rotationTests);
describe('regions', regionTests);
describe('upgrade', upgradeTests);
describe('TLS', tlsTests);
describe('adoption', adoptionTests);
describe('adoption plan', adoptionPlanTests);
describe('AWS', awsTests);
describe('redrives', redriveTests);

/** The rows of sickMatrix.ts for processes. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { type ProcessIdentity, readPidFile } from '../../../agent/host/processes.ts';
import { signalProcesses } from '../../../infra/local/aws/ec2/processes.ts';
import { testIf } from '../../jest/lifecycle.ts';
import type { TestCluster } from '../support/cluster.ts';
import { layoutOf } from '../support/instanceFiles.ts';
import { expectSurvived, openMatrixCluster, singleVictims, victims, whyNoMatrix } from './sickMatrix.ts';

const why = await whyNoMatrix();
if (why !== null) process.stderr.write(`Sick processes are not tested: ${why}\n`);

function findEtcd(cluster: TestCluster, instanceId: string): ProcessIdentity {
  const etcd = readPidFile(join(layoutOf(cluster, instanceId).run, 'etcd.pid'));
  if (etcd === null) throw new Error(`etcd does not run on ${instanceId}`);
  return etcd;
}

testIf(why === null).each(victims)('a stopped process of %s', async (victim) => {
  const cluster = await openMatrixCluster();
  let log = '';
  await expectSurvived(cluster, victim, {
    name: 'stopped process',
    async begin({ instanceId }) {
      const etcd = findEtcd(cluster, instanceId);
      log = layoutOf(cluster, instanceId).etcdLog;
      signalProcesses([etcd], 'SIGSTOP');
      // A single one is left to its agent.
      return () => victim === 'all members' && signalProcesses([etcd], 'SIGCONT');
    },
    diagnosis: { condition: 'hung', cause: 'stopped' },
    movesLeader: true,
  });
  expect(/^goroutine \d+/m.test(readFileSync(log, 'utf8'))).toBe(victim !== 'all members');
});

testIf(why === null).each(singleVictims)('no free file descriptors of %s', async (victim) => {
  const cluster = await openMatrixCluster();
  await expectSurvived(cluster, victim, {
    name: 'no free file descriptors',
    async begin({ instanceId }) {
      execFileSync('prlimit', [`--pid=${findEtcd(cluster, instanceId).pid}`, '--nofile=3']);
      // The fault ends with the process. etcd also exits by itself, when it next lists its files.
      return () => {};
    },
    diagnosis: { condition: 'slow', cause: 'fileDescriptors' },
    mayGoUnnoticed: true,
    movesLeader: false,
  });
});

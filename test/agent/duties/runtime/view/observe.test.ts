/** Observations of a fake etcd. */

import { fail } from 'node:assert';
import { EventEmitter } from 'node:events';
import tls from 'node:tls';
import { expect, test } from '@jest/globals';
import { presentToEtcd } from '../../../../../agent/clients/etcd/etcdHttp.ts';
import { judge, observe } from '../../../../../agent/duties/runtime/view/observe.ts';
import { replace } from '../../../../fakes/builtins.ts';
import { answerRequests } from '../../../../fakes/http.ts';
import { onTestFinished } from '../../../../jest/lifecycle.ts';
import { partly } from '../../../../partly.ts';
import { startEtcdStub } from '../../../etcdStub.ts';

/** @param answers by the end of the path; others are rejected @returns its address */
function gateway(answers: Record<string, unknown>): Promise<string> {
  return startEtcdStub(1, (path) => answers[path.split('/').at(-1) ?? ''] ?? fail('unavailable'));
}

async function observed(answers: Record<string, unknown>, supervisor = {}, refusesTls = async () => false) {
  const identity = { instanceId: 'i-1', address: await gateway(answers) };
  const running = { pid: process.pid, version: '3.5.36', crashLooping: false, ...supervisor };
  return observe(partly(identity), partly(running), { refusesTls });
}

const version = { etcdserver: '3.5.36', etcdcluster: '3.5.0' };
const listOf = (...members: object[]) => ({ header: { cluster_id: '12' }, members });
const [own, other] = [
  { ID: '10', name: 'i-1' },
  { ID: '11', name: 'i-2' },
];

test('an observation has the versions, the members, the leader, the database, and each alarm once', async () => {
  const errors = ['memberID:10 alarm:NOSPACE', 'memberID:11 alarm:NOSPACE'];
  const status = { leader: '10', dbSize: '5', errors };
  const observation = await observed({ version, list: listOf(other, own), status, range: {} });
  expect(observation).toMatchObject({
    status: {
      processRunning: true,
      serverVersion: '3.5.36',
      clusterVersion: '3.5.0',
      leaderId: 'a',
      learner: false,
      members: ['i-2', 'i-1'],
      alarms: ['NOSPACE'],
      refusesTls: false,
      readAndWrite: { ok: false },
    },
    member: { id: 'a', clusterId: 'c', isLeader: true, members: [{ id: 'b' }, { id: 'a' }] },
    database: { bytes: 5 },
  });
  expect(judge(observation).verdict).not.toBe('healthy');
});

test.each([
  ['a follower does not lead', { list: listOf(own), status: { leader: '11' } }, { member: { isLeader: false } }],
  ['an unlisted member without a leader does not lead', { list: listOf(other) }, { member: { isLeader: false } }],
  ['a learner is known by its status', { status: { isLearner: true } }, { status: { learner: true }, member: null }],
  ['a learner is known by the list', { list: listOf({ ...own, isLearner: true }) }, { status: { learner: true } }],
  ['a status without a leader proves that there is none', { status: {} }, { seesNoLeader: true }],
  [
    'a status that fails does not',
    { list: listOf(own) },
    { seesNoLeader: false, status: { statusError: expect.stringContaining('unavailable') } },
  ],
  ['calls that fail leave values unknown', {}, { status: { serverVersion: null, members: null, learner: false } }],
])('%s', async (_, answers, expected) => expect(await observed(answers)).toMatchObject(expected));

test('a member of 2.3 is probed with a write and a read', async () => {
  const { status } = await observed({ 'i-1': {}, 'i-1?quorum=true': { node: { value: 'x' } } }, { version: '2.3.8' });
  expect(status.readAndWrite).toEqual({ ok: true });
});

test.each([
  ['3.0.17', true],
  ['2.3.8', null],
])('only etcd 3.0 is checked for HTTP/2 over TLS: %s', async (release, offersHttp2) => {
  answerRequests((url) => (url.endsWith('/version') ? [200, '{"etcdserver":"3.0.17","etcdcluster":"2.3.0"}'] : [503]));
  replace(tls, 'connect', () => {
    const socket = Object.assign(new EventEmitter(), { alpnProtocol: 'h2', getPeerCertificate: () => ({}) });
    queueMicrotask(() => socket.emit('secureConnect'));
    return Object.assign(socket, { setTimeout() {}, destroy() {} });
  });
  presentToEtcd({ certificate: '', key: '', authorities: '' });
  onTestFinished(() => presentToEtcd(null));
  expect((await observed({}, { version: release })).status.offersHttp2).toBe(offersHttp2);
});

test('a check of TLS that fails counts as a refusal', async () => {
  const { status } = await observed({}, {}, () => Promise.reject(new Error('no certificate')));
  expect(status.refusesTls).toBe(true);
});

test.each([
  [
    { pid: null, crashLooping: true },
    { processRunning: false, crashLooping: true },
  ],
  [{ version: null }, { processRunning: true }],
  [{ version: '1.0.0' }, { learner: false }],
])('etcd is not called with %j', async (supervisor, expected) => {
  const { status } = await observed({ version }, supervisor);
  expect(status).toMatchObject({
    ...expected,
    serverVersion: null,
    readAndWrite: { ok: false, error: 'etcd does not run' },
  });
});

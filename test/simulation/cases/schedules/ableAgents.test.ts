/** An excuse that is too wide turns the promises for names and the archive off. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { readStartTime } from '../../../../agent/host/processes.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { createNode } from '../../etcd/etcdNode.ts';
import { createWeather, type Sickness } from '../../machinery/weather.ts';
import { followAbility } from './ableAgents.ts';
import type { Scene } from './scene.ts';

/** Returns whether the promises are checked while one member is sick. i-1 leads. */
function isPromised(sick: string, sickness: Sickness): boolean {
  const root = newFolder();
  mkdirSync(layoutBelow(root).run, { recursive: true });
  writeFileSync(join(layoutBelow(root).run, 'agent.pid'), `${process.pid} ${readStartTime(process.pid)}\n`);
  const nodes = ['i-1', 'i-2', 'i-3'].map((name) => ({ ...createNode(name, name), pid: 1, data: { difference: 0 } }));
  const instances = nodes.map(({ instanceId, address }) => ({ instanceId, address, state: 'running' }));
  const ec2 = { instances: () => instances, machine: () => ({ root }) };
  const region = { name: 'eu-west-1', services: { ec2 } };
  const etcd = {
    nodes,
    leader: nodes[0],
    commits: () => true,
    inSync: () => true,
    memberOf: () => ({ learner: false }),
  };
  const weather = createWeather();
  weather.sickMembers.set(sick, sickness);
  const scene = partly<Scene>({
    weather,
    disturbed: new Set() as object,
    machine: { timeline: { skippedMs: 0 }, proc: () => '1 (node) S ' },
    cluster: { localAws: { regions: () => [region], links: { isCut: () => false } } } as object,
    serving: {
      world: { etcd },
      disks: new Map(nodes.map((node) => [node.address, { node, version: '3.6.17' }])),
    } as object,
  });
  return followAbility(scene, ['s3'])() !== null;
}

test.each<Sickness>(['crawlingDisk', 'delay', 'noDescriptors'])('a follower with %s excuses no promise', (sickness) => {
  expect(isPromised('i-2', sickness)).toBe(true);
});

test("a leader's crawling disk delays the reads of all agents", () => {
  expect(isPromised('i-1', 'crawlingDisk')).toBe(false);
});

/**
 * etcd 3.5 reads the members from its v2 store, and 3.6 from the database. Older releases left wrong members in the
 * database, where no API shows them.
 */
import { copyFileSync, renameSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test } from '@jest/globals';
import { clientUrl, peerUrl } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { getDatabasePath, readBucketValues } from '#storage/bbolt/database.ts';
import { callGateway } from '../../../agent/clients/etcd/etcdCall.ts';
import { runProgram } from '../../../infra/local/etcd/program.ts';
import { goProgram } from '../../goProgram.ts';
import { startClients, underUpgrade } from '../support/clients.ts';
import { eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { upgrade } from '../support/executions.ts';
import { replace, settled } from '../support/group.ts';
import { crash, pause } from '../support/instanceFaults.ts';
import { layoutOf } from '../support/instanceFiles.ts';
import { addressesOf } from '../support/traffic.ts';
import { compactLog, createdWith, expectUpgraded } from '../support/upgrade.ts';

/** It neither removes such members (from 3.5.26 on), nor saves a promotion in the database (from 3.5.20 on). */
const from = '3.5.16';
const to = latestPatch('3.6');

let cluster: TestCluster;
afterEach(() => cluster?.close());

const databaseOf = (instanceId: string) => getDatabasePath(layoutOf(cluster, instanceId).dataDir);

/** Returns the members in the database of each instance. */
async function readStoredMembers(): Promise<readonly (readonly { name: string; isLearner?: true }[])[]> {
  return (await cluster.members()).map(({ instanceId }) =>
    readBucketValues(databaseOf(instanceId), 'members').map(({ value }) => JSON.parse(String(value))),
  );
}

/** Takes a database, and then pairs of a key and a value. */
const putMembers = `package main

import (
	"log"
	"os"

	"go.etcd.io/bbolt"
)

func main() {
	db, err := bbolt.Open(os.Args[1], 0o600, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	for at := 2; at < len(os.Args); at += 2 {
		put := func(tx *bbolt.Tx) error {
			return tx.Bucket([]byte("members")).Put([]byte(os.Args[at]), []byte(os.Args[at+1]))
		}
		if err := db.Update(put); err != nil {
			log.Fatal(err)
		}
	}
}
`;
const formerName = 'former';

/**
 * Leaves what `etcdctl snapshot restore` did up to 3.4.39: the database also has the members from before the restore,
 * with the same addresses and other ids (etcd issue 20967, and its test reproduce_20967_util_test.go).
 */
async function addFormerMembers(): Promise<void> {
  const program = await goProgram({ 'main.go': putMembers });
  const members = await settled(cluster, 3);
  const entries = members.flatMap(({ address }, at) => {
    const id = 0xdead0 + at;
    const member = { id, name: formerName, peerURLs: [peerUrl(address)], clientURLs: [clientUrl(address, false)] };
    return [id.toString(16), JSON.stringify(member)];
  });
  for (const { instanceId } of members) {
    // The paused etcd keeps its lock on the file.
    const [database, copy] = [databaseOf(instanceId), `${databaseOf(instanceId)}.copy`];
    await pause(cluster.localAws, instanceId);
    copyFileSync(database, copy);
    await runProgram(program, [copy, ...entries], {});
    renameSync(copy, database);
    await crash(cluster.localAws, instanceId);
    await settled(cluster, 3);
  }
}

/** Collects the member lists that a client gets from any member, as one that follows them does. */
function followMemberLists() {
  const lists: { name?: string; isLearner?: true }[][] = [];
  let isStopped = false;
  async function follow() {
    while (!isStopped && !cluster.closing.aborted) {
      for (const address of await addressesOf(cluster)) {
        const call = { address, version: from, path: '/cluster/member/list', body: {}, timeoutMs: 2_000 };
        const answer = await callGateway(call).catch(() => null);
        if (answer?.status === 200) lists.push(JSON.parse(answer.body).members);
      }
      await sleep(250);
    }
  }
  const following = follow();
  return async () => {
    isStopped = true;
    await following;
    return lists;
  };
}

/** Expects that clients were served, and saw neither a former member nor a second learner. */
async function expectUnnoticedUpgrade(strategy: 'inPlace' | 'replace'): Promise<void> {
  // A new member then gets the leader's database, and does not build its own from the log.
  if (strategy === 'replace') await compactLog((await addressesOf(cluster))[0] ?? '', from);
  const stopFollowing = followMemberLists();
  const clients = await startClients(cluster, underUpgrade(from));
  await succeeds(upgrade(cluster, { to, strategy }));
  await clients.wereServed();
  const lists = await stopFollowing();
  expect(lists.length).toBeGreaterThan(0);
  expect(lists.find((list) => list.some(({ name }) => name === formerName))).toBeUndefined();
  expect(lists.find((list) => list.filter(({ isLearner }) => isLearner).length > 1)).toBeUndefined();
  await expectUpgraded(cluster, to, 3);
  await settled(cluster, 3);
}

// By replacement, a new member with 3.6 got them from the leader (k3s issue 13485).
test.each(['inPlace', 'replace'] as const)('former members do not return with 3.6 (%s)', async (strategy) => {
  cluster = await createdWith(from, 3, 60);
  await addFormerMembers();
  const stored = await eventually('readable databases', readStoredMembers);
  expect(stored.map((members) => members.filter(({ name }) => name === formerName).length)).toEqual([3, 3, 3]);
  await expectUnnoticedUpgrade(strategy);
});

// etcd issues 19557 and 20793.
test('voters that joined as learners stay voters in an upgrade to 3.6 by replacement', async () => {
  cluster = await createdWith(from, 3, 60);
  for (const { instanceId } of (await settled(cluster, 3)).slice(1)) {
    await replace(cluster, instanceId);
    await settled(cluster, 3);
  }
  await eventually('two false learners in each database', async () =>
    (await readStoredMembers()).every((members) => members.filter(({ isLearner }) => isLearner).length === 2),
  );
  await expectUnnoticedUpgrade('replace');
});

/** What must hold while instances stop, die and return. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import type { Client } from '../schedules/client.ts';
import type { Scene } from '../schedules/scene.ts';

/** Each time that an instance ends, every acknowledged write must be on another disk or in the bucket. */
export function watchLastCopies(scene: Scene, client: Client): void {
  for (const { services } of scene.cluster.localAws.regions())
    services.ec2.onChange(({ instanceId, state }) => {
      if (state !== 'terminated') return;
      const contents = [...readDisks(scene), ...readBucket(scene)];
      const lost = listKeys(client).filter((key) => !contents.some((content) => content.includes(key)));
      if (lost.length > 0)
        scene.watch.violated(
          `after the end of ${instanceId}, ${lost.length} acknowledged writes are on no disk, and not in the bucket`,
        );
    });
}

function listKeys(client: Client): readonly Buffer[] {
  const keys: Buffer[] = [];
  for (let write = client.firstWriteAfter(0); write !== undefined; write = client.firstWriteAfter(write.index))
    keys.push(write.key);
  return keys;
}

function readDisks({ cluster }: Scene): readonly Buffer[] {
  return cluster.localAws
    .regions()
    .flatMap(({ services, context }) => services.ec2.instances().map((one) => ({ ...one, folder: context.folder })))
    .filter(({ state }) => state !== 'terminated')
    .map(({ instanceId, folder }) => layoutBelow(join(folder, 'instances', instanceId)).dataDir)
    .filter(existsSync)
    .flatMap((folder) => readdirSync(folder, { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name)));
}

/** Only what a start or a restore reads: the copies in `backups/` need an operator. */
function readBucket({ cluster: { localAws, outputs } }: Scene): readonly Buffer[] {
  const { store } = localAws.services.s3;
  return ['base/', 'log/', 'data/']
    .flatMap((prefix) => store.list(outputs.BucketName ?? '', prefix, '', 100_000))
    .filter(({ key }) => key.endsWith('.gz'))
    .flatMap(({ key }) => store.get(outputs.BucketName ?? '', key) ?? [])
    .map((object) => gunzipSync(readFileSync(object.file)));
}

/** Returns the instances that a group or EC2 has beyond those in service. */
export function listLeftovers({ cluster }: Scene, first: readonly string[]): readonly string[] {
  return cluster.localAws.regions().flatMap(({ services: { ec2, autoscaling } }) => {
    const known = ec2.instances();
    const isInService = (id: string) =>
      known.some((one) => one.instanceId === id && one.state === 'running' && one.targetLifecycleState === 'InService');
    const ids = new Set([...first, ...known.map(({ instanceId }) => instanceId)]);
    return [...ids].filter((id) => autoscaling.groupOf(id) !== null && !isInService(id));
  });
}

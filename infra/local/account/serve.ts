/** The process of `selftest --local`: an empty local AWS, which is deleted when its parent disconnects. */
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { preventExitDeadlock } from '../../../agent/host/exitDeadlock.ts';
import { upgrade } from '../../cli/selftest/plan.ts';
import { openLocalAws } from '../aws/localAws.ts';
import { releaseArchive } from '../etcd/archive.ts';
import { progressPrinter } from '../etcd/progress.ts';
import { bootstrapCdk, variablesOf } from './account.ts';

// Built in advance, so that no operation waits for a build.
const progress = progressPrinter(process.stderr);
for (const release of Object.values(upgrade))
  await releaseArchive(release, { onProgress: progress.show }).finally(() => progress.end());

{
  using folder = mkdtempDisposableSync(join(tmpdir(), 'etcd-selftest-aws-'));
  const localAws = await openLocalAws({ folder: folder.path });
  bootstrapCdk(localAws);
  // The selftest waits for it after a rotation.
  localAws.services.autoscaling.rebalanceAfter(0);
  for (const secondRegion of process.argv.slice(2)) bootstrapCdk(await localAws.region(secondRegion));
  if (process.connected) {
    process.send?.(variablesOf(localAws), () => undefined);
    await Promise.race([once(process, 'disconnect'), once(process, 'SIGTERM')]);
  }
  await localAws.close();
}
preventExitDeadlock();
process.exit();

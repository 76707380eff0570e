/** Prints the path of an etcdctl for `etcd-appliance etcdctl`, after downloading or building it once. */
import { exitAfter } from '../../cli/shared/exit.ts';
import { print } from '../../cli/shared/invocation.ts';
import { progressPrinter } from './progress.ts';
import { resolveEtcdctl } from './resolve.ts';

/** The newest with a recipe, so that it is also available without GitHub. */
const version = '3.5.36';

const progress = progressPrinter(process.stderr);
exitAfter(
  resolveEtcdctl(version, { onProgress: progress.show })
    .finally(() => progress.end())
    .then((path) => print(`${path}\n`)),
);

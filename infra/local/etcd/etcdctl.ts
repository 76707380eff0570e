/** Prints the path of an etcdctl for `etcd-appliance etcdctl`, after downloading or building it once. */
import { exitAfter } from '../../cli/shared/exit.ts';
import { print } from '../../cli/shared/invocation.ts';
import { progressPrinter } from './progress.ts';
import { resolveEtcdctl } from './resolve.ts';

const progress = progressPrinter(process.stderr);
exitAfter(
  resolveEtcdctl({ onProgress: progress.show })
    .finally(() => progress.end())
    .then((path) => print(`${path}\n`)),
);

/** `etcd-appliance unlock`: releases the lock of an operation that has ended. */
import { clusterOptions, clusterUsage, locationOf } from '../shared/clusterLocation.ts';
import { yesOption } from '../shared/confirm.ts';
import { dryRunResult, outcomeText } from '../shared/form.ts';
import { type Invocation, jsonText, print, printing } from '../shared/invocation.ts';
import { commandLine, valuesOf } from '../shared/options.ts';
import { useForTasks, withCluster } from '../shared/outputs.ts';

const usage = `Usage: ${commandLine('unlock')} [options]

Releases the operation lock, which a halted operation keeps. It first shows what that operation leaves unfinished.
It refuses while the execution runs. The audit trail records who released the lock.
Exit code: 0 if the lock is free, or could be with --dry-run; 1 if it stays held; 2 for invalid options or without consent.

  --reason TEXT     why, for the audit trail
  --dry-run         shows the holder and what it leaves, and changes nothing
  --yes             does not ask
${clusterUsage}
`;

export function parse(args: readonly string[]): Invocation {
  const own = { reason: { type: 'string' }, 'dry-run': { type: 'boolean' } } as const;
  const values = valuesOf(commandLine('unlock'), args, { ...clusterOptions, ...yesOption, ...own });
  if (values.help) return printing(usage);
  const { reason = null, yes = false, 'dry-run': dryRun = false, json } = values;
  const of = locationOf(values);
  return {
    run: () =>
      withCluster(of, async (outputs) => {
        useForTasks(outputs);
        const result = await (await import('./unlock.ts')).unlock({ of, reason, yes, dryRun }, outputs);
        if (json) return print(jsonText(result));
        const unchanged = result.lock === null ? 'Nothing to do: the lock is free already.' : dryRunResult;
        return print(outcomeText({ result: result.released ? 'Released: the lock is free.' : unchanged }));
      }),
  };
}

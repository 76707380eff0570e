/** `etcd-appliance users`: lists what the agents do not trust of etcd's users, and accepts it. */
import type { Difference } from '#model/users/authRecord.ts';
import { describeDifference } from '#model/users/differences.ts';
import {
  type ClusterLocation,
  clusterOptions,
  clusterUsage,
  commandFor,
  locationOf,
} from '../shared/clusterLocation.ts';
import { type Outcome, outcomeText } from '../shared/form.ts';
import { type Invocation, jsonText, print, printing, say } from '../shared/invocation.ts';
import { commandLine, refusal, valuesOf } from '../shared/options.ts';
import { useForTasks, withCluster } from '../shared/outputs.ts';
import { countText } from '../shared/text.ts';
import type { UsersReport } from './report.ts';

const usage = `Usage: ${commandLine('users')} [options]
       ${commandLine('users')} --accept NUMBER [--keep-revoked] [options]

Lists the users, roles, permissions and passwords of etcd that neither the settings nor you are known to have granted.
While auth is off, every client can change them. Revoke with etcdctl what you did not grant, and set the listed
passwords again. Then list them again, and accept the rest. After a restore, the list also has the rights that
you had revoked: they give no access unless you accept them. See docs/users.md.
Exit code: 0 if nothing is left to accept, 1 if something is or the list is not current, 2 for invalid options.

  --accept NUMBER   accepts the list with this number, unless the users have changed since. The audit trail records it
  --keep-revoked    with --accept: does not grant the revoked rights again
  --reason TEXT     why, for the audit trail
${clusterUsage}
`;

export function parse(args: readonly string[]): Invocation {
  const own = { accept: { type: 'string' }, reason: { type: 'string' }, 'keep-revoked': { type: 'boolean' } } as const;
  const values = valuesOf(commandLine('users'), args, { ...clusterOptions, ...own });
  if (values.help) return printing(usage);
  const { accept, reason = null, json } = values;
  if (accept !== undefined && !/^\d+$/.test(accept))
    throw refusal(`--accept is '${accept}'; allowed: the number of the list that ${commandLine('users')} shows`);
  if (accept === undefined && reason !== null) throw refusal('--reason needs --accept');
  if (accept === undefined && values['keep-revoked']) throw refusal('--keep-revoked needs --accept');
  const acceptance = values['keep-revoked'] ? 'withoutSuspended' : true;
  const of = locationOf(values);
  return {
    run: () =>
      withCluster(of, async (outputs) => {
        useForTasks(outputs);
        const { acceptReport, readReport } = await import('./report.ts');
        const report = await (accept === undefined ? readReport() : acceptReport(Number(accept), reason, acceptance));
        const isOpen = report.state === 'unchecked' || report.differences.length > 0;
        if (json) return print(jsonText(report), isOpen ? 1 : 0);
        const { describeDeclaredUsers } = await import('./declared.ts');
        if (accept === undefined) say(await describeDeclaredUsers());
        return print(outcomeText(describeReport(report, of)), isOpen ? 1 : 0);
      }),
  };
}

const withoutList = {
  notNoted: 'The agents check the users once auth is on and the setting auth is true, so there is nothing to accept.',
  unchecked: "Auth is off or may have been, and the agents have not checked etcd's users since. See status.",
  checked: 'Nothing is left to accept.',
} as const;

function describeReport({ state, number, differences }: UsersReport, of: ClusterLocation): Outcome {
  if (differences.length === 0) return { result: withoutList[state] };
  const { suspended = [], others = [] } = Object.groupBy(differences, ({ kind }) =>
    kind === 'suspended' ? 'suspended' : 'others',
  );
  const paragraph = (title: string, listed: readonly Difference[]) =>
    listed.length === 0
      ? []
      : [`List ${number}. ${title}:`, ...listed.map((one) => `  ${describeDifference(one)}`), ''];
  const accept = `  ${commandFor(of, 'users', '--accept', String(number))}`;
  const details = [
    ...paragraph('You had revoked these rights of the restored data, and they give no access', suspended),
    ...paragraph('Any client may have caused this while auth was off', others),
    'Revoke what you did not grant, set these passwords again, and run this command again. To accept the list:',
    ...(suspended.length === 0 ? [accept] : [`${accept} --keep-revoked`, 'To grant those rights again too:', accept]),
  ];
  return { details, result: `Not accepted yet: ${countText(differences.length, 'difference')} in list ${number}.` };
}

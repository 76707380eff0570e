/** `etcd-appliance pause` and `resume`: stop the agents' own interventions for a time, and end that early. */
import { longestPauseReason, pauseMinutes } from '#model/record/pause.ts';
import { readOption } from '../../../tasks/input/readers.ts';
import { duration } from '../../../tasks/input/timeReaders.ts';
import { clusterOptions, clusterUsage, commandFor, locationOf } from '../shared/clusterLocation.ts';
import { type Invocation, jsonText, print, printing } from '../shared/invocation.ts';
import { commandLine, refusal, valuesOf } from '../shared/options.ts';
import { withCluster } from '../shared/outputs.ts';
import { describeChange } from './text.ts';

const exitCodes =
  'Exit code: 0 if every agent has confirmed it, 1 if one has not or DynamoDB fails, 2 for invalid options.';

const usages = {
  pause: `Usage: ${commandLine('pause')} --reason TEXT [options]

Pauses automatic repair of running members: restarts, leadership transfers and replacements. It also pauses
defragmentation, updates of the agents, and the maintenance window. What keeps the data safe continues.
So does a running operation, such as an upgrade: the command prints how to stop it.
The pause ends by itself, or with 'resume'. '${commandLine('runbook')} paused' has the details.
${exitCodes}

  --reason TEXT     why, for status and the audit trail
  --for DURATION    such as 30m or 8h. Default: 1h, at most 24h
  --instance ID     pauses only the agent of this instance. Repeat it for several
${clusterUsage}
`,
  resume: `Usage: ${commandLine('resume')} [options]

Ends the pauses of the cluster and of its instances. A halted operation is continued by its own command, with --resume.
${exitCodes}

  --reason TEXT     why, for the audit trail
  --instance ID     ends only the pause of this instance. Repeat it for several
${clusterUsage}
`,
};

const text = { type: 'string' } as const;

export function parse(args: readonly string[], name: string): Invocation {
  const isPause = name === 'pause';
  const own = { reason: text, instance: { ...text, multiple: true } as const, ...(isPause && { for: text }) };
  const values = valuesOf(commandLine(name), args, { ...clusterOptions, ...own });
  if (values.help) return printing(isPause ? usages.pause : usages.resume);
  const { reason = '', instance = [], for: typed = pauseMinutes.usual, json } = values;
  if (isPause && reason.trim() === '') throw refusal('--reason is missing: say why, for the other operators');
  if (reason.length > longestPauseReason)
    throw refusal(`--reason has ${reason.length} characters; allowed: up to ${longestPauseReason}`);
  const minutes = isPause ? readOption('--for', duration(1, pauseMinutes.most, 'm'), String(typed)) : 0;
  const instanceIds = [...new Set(instance.flatMap((ids) => ids.split(',')).map((id) => id.trim()))];
  if (instanceIds.includes(''))
    throw refusal('--instance has an empty id; name an instance, or omit it for the cluster');
  const of = locationOf(values);
  // Without the instances, the command would also end the pauses of other operators.
  const resume = commandFor(of, 'resume', ...(isPause ? instanceIds.flatMap((id) => ['--instance', id]) : []));
  return {
    run: () =>
      withCluster(of, async (outputs) => {
        const { changePause } = await import('./changePause.ts');
        const change = await changePause({ instanceIds, minutes, reason }, outputs);
        const exitCode = change.unconfirmed.length === 0 ? 0 : 1;
        const text = describeChange(change, isPause, resume, (...words) => commandFor(of, ...words));
        return print(json ? jsonText(change) : text, exitCode);
      }),
  };
}

/** Decides what the page offers for a way out. Pure. */
import { amendInput, getCommand, type MachineName, ownProgram, type WayOut } from '#model/reports/wayOut.ts';
import { omitFields } from '../../../tasks/advice/decide/wayOut.ts';
import { parentField } from '../../../tasks/input/machineInput.ts';
import { shellWords } from '../../cli/shared/text.ts';
import { formatCommand, type Located } from './commands.ts';
import { parseFields, shortName } from './titles.ts';
import type { ExecutionView } from './views.ts';

/** The execution whose request a way out of the kind `amend` repeats. */
export type Origin = Pick<ExecutionView, 'stateMachineArn' | 'input'>;

/** What a button fills into the form. The operator replaces the placeholders of `asks`. */
interface Form extends Required<Pick<WayOut, 'input' | 'asks'>> {
  readonly machine: MachineName;
}

/** Returns a form to open, or a command line to copy; null for `amend` without its request. */
export function decideWayAction(way: WayOut, cluster: Located, origin?: Origin): Form | { command: string } | null {
  const { kind, machine, input, asks = {} } = way;
  if (machine !== null) return { machine, input: omitFields(input, ...Object.keys(asks)), asks };
  if (kind !== 'amend') return { command: addressCommand(getCommand(way), cluster) };
  if (origin === undefined) return null;
  const amended = amendInput(omitFields(parseFields(origin.input ?? '{}'), parentField), way);
  return decideWayAction(
    { ...way, machine: shortName(origin.stateMachineArn) as MachineName, input: amended },
    cluster,
  );
}

function addressCommand(words: readonly string[], cluster: Located): string {
  const [program = '', ...others] = words[0] === ownProgram ? words.slice(1) : words;
  // All words after the cluster's options belong to etcdctl.
  if (program === 'etcdctl') return formatCommand(program, cluster, ...others);
  const takesCluster = !['runbook', 'list'].includes(program);
  if (words[0] === ownProgram) return formatCommand(shellWords(words.slice(1)), takesCluster ? cluster : {});
  // Without the variables that `npm start` prints, the shell refuses the command, which would otherwise reach AWS.
  if (program === 'aws') return `aws --endpoint-url "\${AWS_ENDPOINT_URL:?}" ${shellWords(others)}`;
  return shellWords(words);
}

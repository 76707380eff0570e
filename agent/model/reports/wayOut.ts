/**
 * What an operator can do about a halt, a refusal or a problem, and its words for the console. The commands print a way
 * out as a command line (infra/cli/operations/advice.ts), and the page as a button. Pure.
 */

export type MachineName =
  | 'AdoptCluster'
  | 'ClusterBootstrap'
  | 'Drill'
  | 'Maintenance'
  | 'MigrateToTls'
  | 'MultiregionMigration'
  | 'RecoverCluster'
  | 'RestoreKeys'
  | 'RollingUpgrade'
  | 'RotateCertificateAuthority'
  | 'RotateInstances'
  | 'TestRestore';

export interface WayOut {
  /**
   * Of a halt: `back` returns to the state before, and keeps all writes. `recover` can lose some. `wait` starts nothing.
   * Of other findings: `start` starts a machine, `amend` repeats the request with other fields, and `run` runs `command`.
   */
  readonly kind: 'wait' | 'resume' | 'back' | 'recover' | 'abandon' | 'start' | 'amend' | 'run';
  /** Null for a command, such as `unlock`, for waiting, and for `amend`. */
  readonly machine: MachineName | null;
  /** Only `amend` can have a consent, such as `confirm`: the operator gives that for the cluster as it is today. */
  readonly input: Readonly<Record<string, unknown>>;
  /** Further fields of the input, whose values the operator chooses, each with a placeholder such as `TIME`. */
  readonly asks?: Readonly<Record<string, string>>;
  /** Of `amend`: the fields that the request must lose. A list in `input` is added to that of any other field. */
  readonly omits?: readonly string[];
  /** The words of a command line. The first is the program, such as `etcd-appliance` or `aws`. */
  readonly command?: readonly string[];
  /** Completes "To". */
  readonly goal: string;
  /** A further sentence, without its full stop. */
  readonly remark?: string;
  /** Whether a redrive of the halted execution does the same. */
  readonly isSameAsRedrive?: boolean;
  /** It has no rollback, so its input is that of the dry run. */
  readonly isFinal?: true;
}

export const ownProgram = 'etcd-appliance';

export function toStart(
  goal: string,
  machine: MachineName,
  input: WayOut['input'] = {},
  asks?: WayOut['asks'],
): WayOut {
  return { kind: 'start', machine, input, goal, ...(asks && { asks }) };
}

export function toAmend(goal: string, input: WayOut['input'], more: Pick<WayOut, 'asks' | 'omits'> = {}): WayOut {
  return { kind: 'amend', machine: null, input, goal, ...more };
}

export function toRun(goal: string, ...command: readonly string[]): WayOut {
  return { kind: 'run', machine: null, input: {}, goal, command };
}

/** Returns the input of a request after a way of the kind `amend`, without the fields that it asks for. */
export function amendInput(request: WayOut['input'], { input, asks = {}, omits = [] }: WayOut): WayOut['input'] {
  const kept = Object.entries(request).filter(([field]) => !omits.includes(field) && !(field in asks));
  const amended: Record<string, unknown> = Object.fromEntries(kept);
  for (const [field, value] of Object.entries(input))
    amended[field] = Array.isArray(value) ? [...new Set([amended[field] ?? [], value].flat())] : value;
  return amended;
}

/** Returns the command line of a way out without a machine, apart from `amend`. */
export function getCommand({ kind, command }: WayOut): readonly string[] {
  return command ?? [ownProgram, kind === 'wait' ? 'status' : 'unlock'];
}

export function formatInput(input: WayOut['input'], asks: WayOut['asks'] = {}): string {
  const given = Object.entries(input).map(([field, value]) => [field, JSON.stringify(value)]);
  return `{${[...given, ...Object.entries(asks)].map(([field, value]) => `"${field}": ${value}`).join(', ')}}`;
}

/** Returns a sentence for each way out and each remark, without the last full stop. */
export function formatWays(ways: readonly WayOut[], canRedrive = false): string {
  const sentences = ways.flatMap((way) => {
    const redrive = canRedrive && way.isSameAsRedrive ? ', or choose Redrive in its execution' : '';
    return [`To ${way.goal}, ${describeAction(way)}${redrive}`, way.remark ?? []].flat();
  });
  return sentences.join('. ');
}

const quoteWord = (word: string): string => (word.includes(' ') ? `'${word.replaceAll("'", "'\\''")}'` : word);

function describeAction(way: WayOut): string {
  const { kind, machine, input, asks } = way;
  const omits = way.omits?.filter((field) => !(field in input)) ?? [];
  if (machine !== null) return `start ${machine} with ${formatInput(input, asks)}`;
  if (kind !== 'amend') return `run the command ${getCommand(way).map(quoteWord).join(' ')}`;
  const added = Object.keys({ ...input, ...asks }).length === 0 ? [] : [`add ${formatInput(input, asks)} to`];
  const removed = omits.length === 0 ? [] : [`remove ${omits.map((field) => `"${field}"`).join(' and ')} from`];
  return `${[...added, ...removed].join(', and ')} the input of a new execution`;
}

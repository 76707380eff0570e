/** Runs the commands in the table of operations. */
import { didYouMean, findNearest } from '../../../tasks/input/readers.ts';
import { type Invocation, printing } from '../shared/invocation.ts';
import { commandLine, refusal } from '../shared/options.ts';
import { type Outputs, useForTasks, withCluster } from '../shared/outputs.ts';
import { type Request, requestOf, usageOf } from './request.ts';
import { type OperationName, operations } from './table.ts';

export function parse(args: readonly string[], command: string): Invocation {
  const [first = '-', ...rest] = args;
  const kinds = Object.keys(operations).flatMap((name) =>
    name.startsWith(`${command} `) ? name.split(' ').slice(1) : [],
  );
  if (kinds.length === 0) return invocationOf(command as OperationName, args);
  if (kinds.includes(first)) return invocationOf(`${command} ${first}` as OperationName, rest);
  if (args.includes('--help') || args.includes('-h'))
    return printing(kinds.map((kind) => usageOf(`${command} ${kind}` as OperationName)).join('\n'));
  if (command === 'rotate' && first.startsWith('-')) return invocationOf('rotate instances', args);
  const forms = kinds.map((kind) => `'${commandLine(command)} ${kind}'`).join(' or ');
  throw refusal(`say what to ${command}: ${forms}. ${didYouMean(findNearest(first, kinds))}`.trimEnd());
}

function invocationOf(name: OperationName, args: readonly string[]): Invocation {
  const request = requestOf(name, args);
  if (request === null) return printing(usageOf(name));
  const { machine, input, of, stop } = request;
  return { ...(!stop && { machine, input }), run: () => withCluster(of, (outputs) => run(request, outputs)) };
}

async function run(request: Request, outputs: Outputs): Promise<number> {
  useForTasks(outputs);
  if (request.stop) return (await import('./stop.ts')).stopOperation(request, outputs);
  return (await import('./flow.ts')).runFlow(request, outputs, (await loadFlow(request)).createFlow);
}

function loadFlow({ machine }: Request) {
  if (machine === 'RollingUpgrade') return import('../upgrade/run.ts');
  if (machine === 'RestoreKeys') return import('../restore/run.ts');
  return machine === 'Drill' ? import('../drill/run.ts') : import('./run.ts');
}

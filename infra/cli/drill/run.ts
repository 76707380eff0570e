/** Shows the plan of a drill, asks, runs it, and shows its report. */
import { SFNClient } from '@aws-sdk/client-sfn';
import type { DrillPlan, DrillReport } from '../../../tasks/drill/tasks.ts';
import { execute, type Result } from '../operations/execute.ts';
import { failureOutcome, isRefused } from '../operations/failure.ts';
import { effectOf, type Request } from '../operations/request.ts';
import { type Operation, operations } from '../operations/table.ts';
import { resultText } from '../operations/text.ts';
import { commandFor } from '../shared/clusterLocation.ts';
import { confirm, requireTerminal } from '../shared/confirm.ts';
import { dryRunResult, type Outcome, outcomeText, planLines, planText as terminalPlanText } from '../shared/form.ts';
import { jsonText, print, say } from '../shared/invocation.ts';
import { commandLine } from '../shared/options.ts';
import { type Outputs, output } from '../shared/outputs.ts';
import { isForPerson } from '../shared/terminal.ts';
import { readDrillReport } from './report.ts';
import { drillOutcome, drillPlan, planText, reportText } from './text.ts';

/** Returns the exit code. */
export async function runDrill(request: Request, outputs: Outputs): Promise<number> {
  const { implied }: Operation = operations[request.name];
  const input = { ...implied?.(request.input, output(outputs, 'ClusterName')), ...request.input };
  if (effectOf(request, input)) {
    requireTerminal();
    const planned = await execute({ ...request, input: { ...input, dryRun: true } }, outputs);
    if (planned.status !== 'SUCCEEDED') return show(request, planned);
    await confirm(terminalPlanText(drillPlan(planned.output as DrillPlan)));
  }
  return show(request, await execute({ ...request, input }, outputs));
}

async function show(request: Request, result: Result): Promise<number> {
  const { name, of, json } = request;
  const report = await readDrillReport(new SFNClient({}), result.execution);
  const succeeded = result.status === 'SUCCEEDED';
  const advice = `Check the cluster with '${commandFor(of, 'status')}', and read '${commandLine('runbook')} drill-failed'.`;
  if (json) return print(jsonText({ ...result, report }), succeeded ? 0 : 1);
  if (isForPerson()) return print(outcomeText(outcomeOf(request, result, report, advice)), succeeded ? 0 : 1);
  if (succeeded) return print(report === null ? planText(result.output as DrillPlan) : reportText(report));
  if (report === null || report.verdict === 'passed') return print(resultText(name, result), 1);
  print(reportText(report));
  say(advice);
  return 1;
}

function outcomeOf(request: Request, result: Result, report: DrillReport | null, advice: string): Outcome {
  const succeeded = result.status === 'SUCCEEDED';
  if (report !== null && (succeeded || report.verdict !== 'passed')) return drillOutcome(report, advice);
  if (succeeded) return { details: planLines(drillPlan(result.output as DrillPlan)), result: dryRunResult };
  return failureOutcome(request, result, isRefused(result) ? 'refused' : 'failed');
}

/**
 * Checks requests, responses and metric lines against what AWS publishes. Each violation is appended to a file, so that
 * a test also fails if the caller ignores the error.
 */
import { appendFileSync } from 'node:fs';
import { AwsError, type Checks } from '../wire/service.ts';
import { metricProblems } from './metricLines.ts';
import { modelOf } from './models.ts';
import { s3Call } from './s3Requests.ts';
import { inputProblems, outputProblems } from './shapes.ts';

/** The error of each service for an invalid parameter (common errors in its API reference). */
const codes: Readonly<Record<string, string>> = {
  autoscaling: 'ValidationError',
  cloudformation: 'ValidationError',
  ec2: 'InvalidParameterValue',
  elasticloadbalancing: 'ValidationError',
  iam: 'ValidationError',
  logs: 'InvalidParameterException',
  route53: 'InvalidInput',
  s3: 'InvalidArgument',
  sts: 'ValidationError',
};

/** @param file gets one line for each violation */
export function createChecks(file: string): Checks {
  const record = (violation: string) => appendFileSync(file, `${violation.replaceAll('\n', ' ')}\n`);

  function request(service: string, operation: string, input: unknown): void {
    const problems = inputProblems(modelOf(service), operation, input);
    if (problems.length === 0) return;
    const message = `${service} ${operation}: ${problems.join('. ')}`;
    record(message);
    throw new AwsError(codes[service] ?? 'ValidationException', message);
  }

  return {
    request,
    response(service, operation, output) {
      for (const problem of outputProblems(modelOf(service), operation, output))
        record(`the response to ${service} ${operation}: ${problem}`);
    },
    s3Request(head) {
      const call = s3Call(modelOf('s3'), head);
      if (call !== null) request('s3', call.operation, call.input);
    },
    unreadable: (service, { message }) => record(`${service}: ${message}`),
    logLine(group, line) {
      for (const problem of metricProblems(line)) record(`metric line in ${group}: ${problem}`);
    },
  };
}

import type { Reporter, TestCase } from 'vitest/node';

/** Prints each failure at once. Vitest only prints the reasons at the end, so a run that is ended early loses them. */
export default class FailureReporter implements Reporter {
  onTestCaseResult(test: TestCase): void {
    const { state, errors } = test.result();
    if (state !== 'failed') return;
    const reasons = errors.flatMap(({ stack, message, diff }) => [stack ?? message, diff ?? []].flat()).join('\n');
    process.stderr.write(`FAILED ${test.module.relativeModuleId} > ${test.fullName}\n${reasons}\n`);
  }
}

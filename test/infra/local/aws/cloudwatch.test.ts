/** The evaluation of alarms, with the figures of the CloudWatch guide. */
import { describe, expect, test } from '@jest/globals';
import { decideState } from '../../../../infra/local/aws/cloudwatch/evaluation.ts';
import { calculateSeries, type Series } from '../../../../infra/local/aws/cloudwatch/metricMath.ts';
import { createSamples } from '../../../../infra/local/aws/cloudwatch/samples.ts';

const parseSeries = (text: string): Series => text.split(' ').map((word) => (word === '-' ? null : Number(word)));

// The two tables of "How alarm state is evaluated when data is missing".
test.each([
  [3, '0 - X - X', 'OK OK OK OK'],
  [3, '0 - - - -', 'OK OK OK OK'],
  [3, '- - - - -', 'INSUFFICIENT_DATA retained ALARM OK'],
  [3, '0 X X - X', 'ALARM ALARM ALARM ALARM'],
  [3, '- - X - -', 'ALARM retained ALARM OK'],
  [2, '0 - X - X', 'ALARM ALARM ALARM ALARM'],
  [2, '0 0 X 0 X', 'ALARM ALARM ALARM ALARM'],
  [2, '0 - X - -', 'OK OK ALARM OK'],
  [2, '- - - - 0', 'OK OK ALARM OK'],
  [2, '- - - X -', 'ALARM retained ALARM OK'],
  // From an earlier edition of the first table.
  [3, '- - - - X', 'INSUFFICIENT_DATA retained ALARM OK'],
])('%i out of 3 with %s', (DatapointsToAlarm, points, expected) => {
  const breaches = points.split(' ').map((point) => (point === '-' ? null : point === 'X'));
  for (const before of ['OK', 'ALARM'] as const) {
    const states = ['missing', 'ignore', 'breaching', 'notBreaching'].map((TreatMissingData) =>
      decideState({ EvaluationPeriods: 3, DatapointsToAlarm, TreatMissingData }, breaches, before),
    );
    expect(states.join(' ')).toBe(expected.replace('retained', before));
  }
});

describe('metric math', () => {
  const calculate = (expression: string, m1: string, m2: string): Series =>
    calculateSeries(expression, (id) => ({ m1: parseSeries(m1), m2: parseSeries(m2) })[id]);

  test.each([
    // The tables of "Comparison and logical operators" and "Using IF expressions".
    ['(m1 < m2)', '30 20 0 0', '20 - 20 -', '0 0 1 0'],
    ['(m1 >= 30)', '30 20 0 0', '20 - 20 -', '1 0 0 0'],
    ['(m1 > 15 AND m2 > 15)', '30 20 0 0', '20 - 20 -', '1 0 0 0'],
    ['IF(m1, m2, 5)', '1 1 0 0 -', '30 - 0 0 30', '30 0 5 5 -'],
    // The guide has these only in words.
    ['IF(m1, m2)', '1 1 0 0 -', '30 - 0 0 30', '30 0 - - -'],
    ['m1 - m2 - 2 * 3', '9 9 - -', '1 - 1 -', '2 3 -7 -'],
    ['m1 / m2', '6 6 6', '3 0 -', '2 - -'],
    ['FILL(m1, 10)', '- 1 -', '-', '10 1 10'],
    ['FILL(m1, REPEAT)', '- 1 - 2 -', '-', '- 1 1 2 2'],
  ])('%s', (expression, m1, m2, expected) => {
    expect(calculate(expression, m1, m2)).toEqual(parseSeries(expected));
  });

  test.each([
    ['RATE(m1)', 'RATE'],
    ['m1 ^ 2', '^'],
    ['m1 + m3', 'm3'],
    ['FILL(m1, 0', 'the end'],
  ])('%s is refused by name', (expression, name) => {
    expect(() => calculate(expression, '1', '1')).toThrow(`does not support ${name} in`);
  });
});

test('a period includes its start, and only the samples with exactly its dimensions', () => {
  const samples = createSamples();
  const metric = { Namespace: 'n', MetricName: 'm' };
  samples.add([-1, 0, 59_999, 120_000, 180_000].map((atMs) => ({ metric, atMs, value: 2 })));
  samples.add([{ metric: { ...metric, Dimensions: [{ Name: 'a', Value: 'b' }] }, atMs: 60_000, value: 1 }]);
  expect(samples.aggregate(metric, 'Sum', { endMs: 180_000, seconds: 60, count: 3 })).toEqual([4, null, 2]);
});

/**
 * The metric math that the alarms use: arithmetic, comparisons, AND, OR, IF and FILL (CloudWatch guide: Use metric
 * math). Pure.
 */

/** One value for each period, the oldest first; null: missing. */
export type Series = readonly (number | null)[];
type Value = Series | number;
type Argument = Value | 'REPEAT';
type Operator = (left: number, right: number) => number | boolean;

/** By rising precedence. */
const operators: readonly Readonly<Record<string, Operator>>[] = [
  { OR: (a, b) => a !== 0 || b !== 0 },
  { AND: (a, b) => a !== 0 && b !== 0 },
  {
    '==': (a, b) => a === b,
    '<': (a, b) => a < b,
    '<=': (a, b) => a <= b,
    '>': (a, b) => a > b,
    '>=': (a, b) => a >= b,
  },
  { '+': (a, b) => a + b, '-': (a, b) => a - b },
  { '*': (a, b) => a * b, '/': (a, b) => a / b },
];

const isSeries = (value: Argument | undefined): value is Series => Array.isArray(value);
const valueAt = (value: Value, index: number): number | null => (isSeries(value) ? (value[index] ?? null) : value);

/**
 * @param readSeries returns the series with an id; undefined if there is none
 * @throws Error for an expression that is invalid or not supported
 */
export function calculateSeries(expression: string, readSeries: (id: string) => Series | undefined): Series {
  const tokens: string[] = expression.match(/[\w.]+|[<>=]=|\S/g) ?? [];

  function refuse(what = 'the end'): never {
    throw new Error(`the local AWS does not support ${what} in the expression ${expression}`);
  }

  function accept(token: string): boolean {
    const isNext = tokens[0] === token;
    if (isNext) tokens.shift();
    return isNext;
  }

  function readOperations(level = 0): Value {
    const ofLevel = operators[level];
    if (ofLevel === undefined) return readOperand();
    let result = readOperations(level + 1);
    for (let operator = ofLevel[tokens[0] ?? '']; operator !== undefined; operator = ofLevel[tokens[0] ?? '']) {
      tokens.shift();
      result = combine(operator, result, readOperations(level + 1));
    }
    return result;
  }

  function readOperand(): Value {
    const token = tokens.shift() ?? refuse();
    if (/^\d/.test(token)) return Number(token);
    if (token === '(') {
      const inner = readOperations();
      return accept(')') ? inner : refuse(tokens[0]);
    }
    return (accept('(') ? callFunction(token, readArguments()) : readSeries(token)) ?? refuse(token);
  }

  function readArguments(): readonly Argument[] {
    const all: Argument[] = [];
    do all.push(accept('REPEAT') ? 'REPEAT' : readOperations());
    while (accept(','));
    return accept(')') ? all : refuse(tokens[0]);
  }

  const result = readOperations();
  if (tokens.length > 0) refuse(tokens[0]);
  return isSeries(result) ? result : refuse('a result without a metric');
}

/** A value that only one of two series lacks counts as 0. A division by zero drops the data point. */
function combine(operator: Operator, left: Value, right: Value): Value {
  const series = [left, right].filter(isSeries);
  const applyAt = (index: number): number => Number(operator(valueAt(left, index) ?? 0, valueAt(right, index) ?? 0));
  const hasData = (index: number): boolean => series.some((one) => one[index] !== null);
  if (series[0] === undefined) return applyAt(0);
  return series[0].map((_, index) => (hasData(index) && Number.isFinite(applyAt(index)) ? applyAt(index) : null));
}

/** Returns undefined for other functions and forms. */
function callFunction(name: string, [series, second, third]: readonly Argument[]): Series | undefined {
  if (!isSeries(series) || second === undefined) return undefined;
  if (name === 'FILL') return fill(series, second);
  // Editions of the guide differ on the gaps of a series in the third place.
  if (name !== 'IF' || second === 'REPEAT' || third === 'REPEAT' || isSeries(third)) return undefined;
  return series.map((condition, index) => {
    if (condition === null) return null;
    return condition === 0 ? (third ?? null) : (valueAt(second, index) ?? 0);
  });
}

function fill(series: Series, filler: Argument): Series {
  const findEarlier = (index: number): number | null => series.slice(0, index).findLast((one) => one !== null) ?? null;
  return series.map((value, index) => value ?? (filler === 'REPEAT' ? findEarlier(index) : valueAt(filler, index)));
}

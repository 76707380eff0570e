/**
 * Returns the result of long work, and runs a round at an interval until then, such as the renewal of a claim. Rounds do
 * not overlap, and none is still running afterwards.
 * @param round must not throw
 */
export async function repeatDuring<Result>(
  work: Promise<Result>,
  everyMs: number,
  round: () => Promise<unknown>,
): Promise<Result> {
  let running: Promise<unknown> | null = null;
  const timer = setInterval(() => {
    running ??= round().finally(() => {
      running = null;
    });
  }, everyMs);
  try {
    return await work;
  } finally {
    clearInterval(timer);
    await running;
  }
}

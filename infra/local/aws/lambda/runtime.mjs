// Runs inside a Lambda execution environment: loads the bundle's handler and runs one invocation at a time, over IPC.
// Plain JavaScript, because Node runs it next to bundles and without other modules, like Lambda's runtime.
import { setServers } from 'node:dns';
import { flushCompileCache, registerHooks } from 'node:module';

if (process.env.LOCAL_DNS_SERVER) {
  setServers([process.env.LOCAL_DNS_SERVER]);
  // Lambda's runtime contains the AWS SDK. Only the examples, which run in a VPC, do not bundle it.
  registerHooks({
    resolve: (name, context, next) =>
      next(name, name.startsWith('@aws-sdk/') ? { ...context, parentURL: import.meta.url } : context),
  });
}
const [file, exported] = splitHandler(process.env._HANDLER ?? 'index.handler');

let handler;
let initError;
try {
  const module = await import(`${process.env.LAMBDA_TASK_ROOT}/${file}`);
  handler = module[exported] ?? module.default?.[exported];
  if (typeof handler !== 'function')
    throw Object.assign(new Error(`${process.env._HANDLER} is undefined or not exported`), {
      name: 'Runtime.HandlerNotFound',
    });
} catch (error) {
  initError = error;
}
process.send({ kind: 'ready' });
// Node only writes its compile cache when a process exits normally, which an environment does not.
flushCompileCache();

process.on('message', async ({ id, event, context, deadlineMs, traceId }) => {
  // The AWS SDK sends the trace id with every call (Lambda guide: defined runtime environment variables).
  process.env._X_AMZN_TRACE_ID = traceId;
  try {
    if (initError !== undefined) throw initError;
    const result = await handler(event, { ...context, getRemainingTimeInMillis: () => deadlineMs - Date.now() });
    process.send({ kind: 'result', id, payload: JSON.stringify(result ?? null) });
  } catch (error) {
    process.send({ kind: 'error', id, payload: JSON.stringify(describe(error)) });
  }
});

process.on('disconnect', () => process.exit(0));

// Lambda reports an unhandled rejection as an error of the invocation and ends the environment.
process.on('unhandledRejection', (reason) => {
  process.send(
    { kind: 'crash', payload: JSON.stringify({ ...describe(reason), errorType: 'Runtime.UnhandledPromiseRejection' }) },
    () => process.exit(128),
  );
});

function describe(error) {
  if (!(error instanceof Error)) return { errorType: typeof error, errorMessage: String(error), trace: [] };
  return { errorType: error.name, errorMessage: error.message, trace: String(error.stack ?? '').split('\n') };
}

function splitHandler(text) {
  const dot = text.lastIndexOf('.');
  return [`${text.slice(0, dot)}.mjs`, text.slice(dot + 1)];
}

/** Finds the differences between the answers of two releases, and lists those that are accepted. */
import type { Minor } from '#model/versions/versions.ts';
import type { Exchange, Protocol } from './converse.ts';
import type { Body, Request } from './requests.ts';

export interface Difference {
  readonly subject: string;
  readonly protocol: Protocol;
  readonly request: Request;
  /** Such as `kvs.lease`. `rejection` if only one release has rejected the request: its value is then the message. */
  readonly field: string;
  readonly before: unknown;
  readonly after: unknown;
}

type Change = Pick<Difference, 'field' | 'before' | 'after'>;

const isObject = (value: unknown): value is Body => typeof value === 'object' && value !== null;

function listChanges(before: unknown, after: unknown, path: readonly string[]): readonly Change[] {
  const change = { field: path.join('.'), before, after };
  if (!isObject(before) || !isObject(after)) return before === after ? [] : [change];
  if (Array.isArray(before) && before.length !== after.length) return [change];
  return Object.keys({ ...before, ...after }).flatMap((name) =>
    listChanges(before[name], after[name], Array.isArray(before) ? path : [...path, name]),
  );
}

function findRejection({ answers }: Exchange): unknown {
  const { message, error, text } = answers.at(-1) ?? {};
  return message ?? (isObject(error) ? error.message : text);
}

export function compareExchanges(older: Exchange, newer: Exchange): readonly Change[] {
  const [before, after] = [older, newer].map(findRejection);
  if ((before === undefined) !== (after === undefined)) return [{ field: 'rejection', before, after }];
  return listChanges(older.answers, newer.answers, []);
}

export interface Accepted {
  /** The newer of the two minors. */
  readonly minor: Minor;
  readonly what: string;
  readonly matches: (difference: Difference) => boolean;
  /** If it can break a client: matches its effect in clientEffects.ts. Otherwise `what` says why it cannot. */
  readonly warning?: RegExp;
}

const sends = ({ request }: Difference, part: string) => JSON.stringify(request.bodies).includes(part);
const isNewlyRejected = ({ field, before }: Difference) => field === 'rejection' && before === undefined;
const isNewlyAccepted = ({ field, after }: Difference) => field === 'rejection' && after === undefined;
const isAdded = ({ field, before }: Difference, name: string) => field === name && before === undefined;
const isOfWatch = ({ field }: Difference, ...names: readonly string[]) => names.includes(field.replace('result.', ''));
const lacksUser = ({ request: { as } }: Difference) => as === undefined || as === 'stale';

export const acceptedDifferences: readonly Accepted[] = [
  {
    minor: '3.5',
    what: 'a watch from a negative revision is cancelled',
    matches: (one) => sends(one, '"start_revision":-1') && isOfWatch(one, 'watch_id', 'canceled', 'cancel_reason'),
    warning: /negative start revision/,
  },
  {
    minor: '3.5',
    what: 'nested transactions are checked',
    matches: (one) => one.subject === 'auth' && sends(one, 'request_txn') && isNewlyRejected(one),
    warning: /nested transaction/,
  },
  {
    minor: '3.5',
    what: 'a lease shows only keys that the user may read',
    matches: (one) => one.request.path === '/lease/timetolive' && !lacksUser(one) && isNewlyRejected(one),
    warning: /LeaseTimeToLive lists/,
  },
  {
    minor: '3.5',
    what: 'the other calls for leases are checked',
    matches: (one) =>
      one.subject === 'auth' &&
      isNewlyRejected(one) &&
      (['/lease/keepalive', '/lease/leases'].includes(one.request.path) ||
        (one.request.path === '/lease/timetolive' && lacksUser(one))),
    warning: /LeaseKeepAlive needs write access/,
  },
  {
    minor: '3.5',
    what: 'a watch that both releases deny has an exact reason, and no longer the id of another watch',
    matches: (one) =>
      one.subject === 'auth' &&
      ((isOfWatch(one, 'cancel_reason') && one.before !== undefined && one.after !== undefined) ||
        (isOfWatch(one, 'watch_id') && one.after === '-1')),
  },
  {
    minor: '3.5',
    what: 'a stale token no longer fails a request once auth is off',
    matches: (one) =>
      one.request.afterAuth === true &&
      (isNewlyAccepted(one) || (isOfWatch(one, 'canceled', 'cancel_reason') && one.after === undefined)),
  },
  {
    minor: '3.5',
    what: 'a watch from the revision of a compaction no longer misses a deletion at that revision',
    matches: (one) =>
      one.subject === 'compactions' &&
      sends(one, '"start_revision":13') &&
      isOfWatch(one, 'events') &&
      JSON.stringify((one.after as Body[]).slice(1)) === JSON.stringify(one.before),
  },
  {
    minor: '3.5',
    what: 'the answers of Alarm and /health have a further field',
    matches: (one) =>
      (one.request.path === '/maintenance/alarm' && isAdded(one, 'header')) ||
      (one.request.path === '/health' && isAdded(one, 'reason')),
  },
  {
    minor: '3.6',
    what: 'errors lack the field "error"',
    matches: ({ protocol, field, after }) => protocol === 'JSON' && field === 'error' && after === undefined,
    warning: /lack the field "error"/,
  },
  {
    minor: '3.6',
    what: 'errors in a stream have other fields',
    matches: ({ field }) => /^error\.(code|grpc_code|http_code|http_status)$/.test(field),
    warning: /errors in a stream/,
  },
  {
    minor: '3.6',
    what: 'an undefined sort order is rejected',
    matches: (one) => sends(one, '"sort_order":-1') && isNewlyRejected(one),
    warning: /undefined sort order/,
  },
  {
    minor: '3.6',
    what: 'a repeated field is rejected',
    matches: (one) => /"key".*"key"/.test(one.request.http?.text ?? '') && isNewlyRejected(one),
    warning: /a field twice/,
  },
  {
    minor: '3.6',
    what: 'JSON that was rejected is accepted: base64 without padding, 8.0, and an unknown name of an enum',
    matches: (one) => /"L2svYQ"|8\.0|descend/.test(one.request.http?.text ?? '') && isNewlyAccepted(one),
  },
  {
    minor: '3.6',
    what: 'a wrong path or method, which both releases reject, gets JSON, and the method gets 501 instead of 405',
    matches: ({ request: { path, http }, field }) =>
      (path === '/kv/unknown' && ['text', 'code', 'message'].includes(field)) ||
      (path === '/kv/range' && http?.method === 'GET' && ['text', 'code', 'message', 'status'].includes(field)),
  },
  {
    minor: '3.7',
    what: 'keys_only omits the lease',
    matches: (one) =>
      sends(one, '"keys_only":true') &&
      !sends(one, '"sort_target":"VALUE"') &&
      one.field.endsWith('kvs.lease') &&
      one.after === undefined,
    warning: /keys_only/,
  },
];

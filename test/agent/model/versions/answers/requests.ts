/** What the comparison of minors sends. Keys and values are plain text here, and all else is as in the JSON gateway. */
import { compareResults, sortOrders, sortTargets } from './methods.ts';

export type Body = Readonly<Record<string, unknown>>;

export interface Request {
  /** That of the JSON gateway, without its prefix. */
  readonly path: string;
  /** More than one only in a stream, and then only by gRPC. */
  readonly bodies: readonly Body[];
  /** Messages to read from a stream that stays open. Default: all. */
  readonly answers?: number;
  /** Sent once the stream has answered each of its bodies. */
  readonly meanwhile?: readonly Request[];
  /** Whose token it has. `stale` is a token that the member does not know, as after its restart. */
  readonly as?: 'reader' | 'root' | 'stale';
  /** Whether auth was on before, and is off again. */
  readonly afterAuth?: boolean;
  /** Fields of the answer that depend on chance, the clock or the build. Only their presence and sign count. */
  readonly varying?: readonly string[];
  /** Makes it a request that only the JSON gateway gets. */
  readonly http?: { readonly method?: string; readonly prefix?: string; readonly text?: string };
}

const call = (path: string, body: Body, more: Partial<Request> = {}): Request => ({ path, bodies: [body], ...more });
const range = (body: Body) => call('/kv/range', body);
const put = (key: string, value: string, more: Body = {}) => call('/kv/put', { key, value, ...more });
const remove = (body: Body) => call('/kv/deleterange', body);
const txn = (body: Body) => call('/kv/txn', body);
const compact = (revision: number, physical = true) => call('/kv/compaction', { revision, physical });
const grant = (ID: number, TTL = 3_600) => call('/lease/grant', { ID, TTL });
const timeToLive = (ID: number, keys = true) => call('/lease/timetolive', { ID, keys }, { varying: ['TTL'] });
const create = (body: Body) => ({ create_request: body });
const watch = (answers: number, bodies: readonly Body[], meanwhile: readonly Request[] = []): Request => ({
  path: '/watch',
  bodies,
  answers,
  meanwhile,
});

/** Returns each combination that takes one entry from every list. */
function combine(...lists: readonly (readonly Body[])[]): readonly Body[] {
  return lists.reduce((all, list) => all.flatMap((some) => list.map((more) => ({ ...some, ...more }))), [{}]);
}
const optional = (...options: readonly Body[]) => [{}, ...options];

const prefix = { key: '/k/', range_end: '/k0' };
const everything = { key: '\0', range_end: '\0' };
const [lease, otherLease, unknownLease] = [7, 8, 404];

/** Each sort target gives these keys another order, without ties. They end at revision 14. */
const seed = [
  grant(lease),
  grant(otherLease),
  put('/k/c', '1'),
  put('/k/a', '2', { lease }),
  put('/k/d', '3', { lease: otherLease }),
  put('/k/gone', '4'),
  put('/k/b', '5', { lease }),
  put('/k/d', '6'),
  put('/k/c', '7', { lease: otherLease }),
  put('/k/d', '8'),
  put('/k/d', '0'),
  put('/k/c', '9', { lease: otherLease }),
  put('/k/a', '6', { lease }),
  remove({ key: '/k/gone' }),
  put('/other', ''),
];
const [past, future] = [8, 1_000];

const spans = [
  { key: '/k/a' },
  { key: '/k/gone' },
  { key: '/k/b', range_end: '/k/d' },
  { key: '/k/b', range_end: '\0' },
  { key: '/k/b', range_end: '/k/b' },
  { key: '/k/d', range_end: '/k/a' },
  { key: '' },
  { key: '', range_end: '\0' },
  prefix,
  everything,
];
const sorts = sortOrders.flatMap((sort_order) => sortTargets.map((sort_target) => ({ sort_order, sort_target })));
const filters = [
  { min_mod_revision: 7 },
  { max_mod_revision: 10 },
  { min_create_revision: 3 },
  { max_create_revision: 4 },
];
const flags = [{ keys_only: true }, { count_only: true }, { serializable: true }];
const rangeOptions = optional(
  ...[-1, 1, 4, 100].map((limit) => ({ limit })),
  ...[-1, 1, past, future].map((revision) => ({ revision })),
  ...sorts,
  ...filters,
  Object.assign({}, ...filters),
  ...flags,
);

const ranges = [
  ...combine(spans, rangeOptions),
  ...combine(
    [prefix],
    optional({ limit: 2 }),
    optional({ revision: 12 }),
    sorts,
    optional(...filters),
    ...flags.map((flag) => optional(flag)),
  ),
  { ...prefix, sort_order: -1 },
].map(range);

const readAll = range(everything);
const putOptions = combine(
  [{ key: '/k/a' }, { key: '/k/missing' }, { key: '' }],
  optional({ value: 'new' }),
  optional({ lease: otherLease }, { lease: unknownLease }),
  ...['prev_kv', 'ignore_value', 'ignore_lease'].map((name) => optional({ [name]: true })),
);
const writes = [
  ...putOptions.flatMap((body) => [call('/kv/put', body), readAll, remove({ key: '/k/missing' })]),
  ...combine(spans, optional({ prev_kv: true })).flatMap((body) => [
    ...['a', 'b', 'c', 'd'].map((name) => put(`/k/${name}`, name, { lease })),
    remove(body),
    readAll,
  ]),
  put('/\xff\0binary', '\0\xff'),
  // Below the default of --max-request-bytes, above it, and above the limit of gRPC.
  ...[1_500_000, 1_600_000, 2_200_000].map((bytes) => put('/large', 'x'.repeat(bytes))),
  readAll,
];

const comparisons = combine(
  [{ key: '/k/a' }, { key: '/k/gone' }, prefix, { key: '/none/', range_end: '/none0' }],
  compareResults.map((result) => ({ result })),
  [
    ...[0, 2].map((version) => ({ target: 'VERSION', version })),
    ...[0, 3].map((create_revision) => ({ target: 'CREATE', create_revision })),
    ...[0, 12].map((mod_revision) => ({ target: 'MOD', mod_revision })),
    ...['', '6'].map((value) => ({ target: 'VALUE', value })),
    ...[0, lease].map((id) => ({ target: 'LEASE', lease: id })),
    // Without a value, and with that of another target.
    { target: 'MOD' },
    { target: 'VALUE', version: 2 },
  ],
);
const reads = (body: Body) => ({ request_range: body });
const puts = (key: string, more: Body = {}) => ({ request_put: { key, value: 'txn', ...more } });
const deletes = (body: Body) => ({ request_delete_range: body });
const nested = (body: Body) => ({ request_txn: body });
const [holds, fails] = [
  { key: '/k/gone', target: 'VERSION', version: 0 },
  { key: '/k/gone', result: 'GREATER' },
];
const manyPuts = (count: number) => Array.from({ length: count }, (_, at) => puts(`/many/${at}`));
const invalidOperations = [
  {},
  puts(''),
  puts('/t', { lease: unknownLease }),
  puts('/t', { ignore_value: true }),
  puts('/k/missing', { ignore_lease: true }),
  reads({ key: '' }),
  reads({ key: '/t', revision: future }),
  deletes({ key: '' }),
];
const transactions = [
  txn({}),
  ...comparisons.map((one) => txn({ compare: [one], success: [reads({ key: '/k/a' })], failure: [] })),
  ...rangeOptions.map((option) => txn({ success: [reads({ ...prefix, ...option })] })),
  ...[
    ...rangeOptions.map((option) => ({ success: [puts('/k/b', { lease }), reads({ ...prefix, ...option })] })),
    { compare: [holds, fails], success: [puts('/yes')], failure: [puts('/no')] },
    {
      success: [reads(prefix), puts('/k/a', { prev_kv: true }), deletes({ key: '/k/b', prev_kv: true }), reads(prefix)],
    },
    { success: [puts('/k/gone'), nested({ compare: [holds], success: [reads(prefix)], failure: [puts('/no')] })] },
    {
      success: [
        deletes({ key: '/k/gone' }),
        nested({ success: [nested({ compare: [fails], failure: [puts('/deep')] })] }),
      ],
    },
    { success: [nested({}), nested({ success: [puts('/t')], failure: [puts('/t')] })] },
    { success: [puts('/t'), puts('/t')] },
    { success: [puts('/t'), nested({ success: [puts('/t')] })] },
    { success: [puts('/k/a'), deletes(prefix)] },
    { success: [deletes({ key: '/k/c' }), deletes(prefix)] },
    { compare: [{ key: '' }] },
    // The default of --max-txn-ops is 128.
    { success: manyPuts(129) },
    { success: [nested({ success: manyPuts(128) })] },
    { compare: Array.from({ length: 129 }, () => holds) },
    ...invalidOperations.flatMap((operation) => [
      { success: [puts('/first'), operation] },
      { success: [puts('/first')], failure: [operation] },
      { success: [puts('/first'), nested({ success: [operation] })] },
    ]),
    { success: manyPuts(128) },
  ].flatMap((body) => [txn(body), readAll]),
];

/** Four revisions: two with puts, one with both kinds of events, and one with deletions. */
const changes = [
  put('/w/a', '1', { lease }),
  put('/w/a', '2'),
  txn({ success: [puts('/w/b'), puts('/w/c'), deletes({ key: '/w/a' })] }),
  remove({ key: '/w/', range_end: '/w0' }),
];
const watched = { key: '/w/', range_end: '/w0' };
const cancel = (watch_id: number) => ({ cancel_request: { watch_id } });
const progress = { progress_request: {} };
const eventOptions = combine(optional({ prev_kv: true }), optional({ fragment: true }));
const watches = [
  ...combine(
    [prefix, { key: '/k/gone' }, everything],
    [{ start_revision: 1 }, { start_revision: 5 }],
    optional({ filters: ['NOPUT'] }, { filters: ['NODELETE'] }),
    optional({ prev_kv: true }),
  ).map((body) => watch(2, [create(body)])),
  watch(3, [create({ ...watched, start_revision: 17 })], changes),
  ...eventOptions.flatMap((options) => [
    watch(5, [create({ ...watched, ...options })], changes),
    watch(4, [create({ key: '/w/a', ...options })], changes),
    watch(3, [create({ ...watched, ...options, filters: ['NOPUT'] })], changes),
    watch(4, [create({ ...watched, ...options, filters: ['NODELETE'] })], changes),
  ]),
  watch(5, [create({ key: '/w/', range_end: '\0' })], changes),
  watch(2, [create({ key: '' })], [put('\0', 'lowest')]),
  watch(1, [create({ key: '/w/b', range_end: '/w/a' })]),
  watch(1, [create({ key: '/w/a', range_end: '/w/a' })]),
  watch(9, [create(watched), create({ key: '/w/a', watch_id: 5 })], changes),
  watch(3, [create({ ...watched, watch_id: 1 }), create(watched), create(watched)]),
  watch(2, [create({ ...watched, watch_id: 5 }), create({ ...watched, watch_id: 5 })]),
  watch(7, [create({ ...watched, watch_id: 5 }), cancel(5), create({ ...watched, watch_id: 6 })], changes),
  watch(1, [cancel(5), {}, create(watched)]),
  watch(2, [create(watched), progress]),
  watch(2, [create({ ...watched, progress_notify: true })]),
  watch(1, [create({ ...watched, start_revision: -1 })]),
];

/** etcd splits a response above --max-request-bytes plus 512 KiB. */
const fragments = [
  ...['a', 'b', 'c'].map((name) => put(`/w/${name}`, name.repeat(1_200_000))),
  watch(4, [create({ ...watched, start_revision: 1, fragment: true })]),
  watch(2, [create({ ...watched, start_revision: 1 })]),
  watch(4, [create({ ...watched, prev_kv: true, fragment: true })], [remove(watched)]),
];

const compactions = [
  compact(future),
  compact(past),
  compact(past),
  compact(past - 1, false),
  ...[past - 1, past].flatMap((revision) => [
    ...optional(...flags).map((flag) => range({ ...prefix, revision, ...flag })),
    txn({ success: [reads({ ...prefix, revision })] }),
    txn({ success: [puts('/t'), reads({ ...prefix, revision })] }),
    watch(2, [create({ ...prefix, start_revision: revision, prev_kv: true })]),
  ]),
  // Revision 13 is a deletion.
  compact(13),
  watch(2, [create({ ...everything, start_revision: 13, prev_kv: true })]),
  readAll,
];

const listLeases = call('/lease/leases', {});
const leases = [
  listLeases,
  grant(lease),
  grant(-5),
  grant(20, 9_000_000_000),
  grant(21, 9_000_000_001),
  ...[lease, -5, 0, unknownLease].flatMap((ID) => [
    timeToLive(ID),
    timeToLive(ID, false),
    call('/lease/keepalive', { ID }),
  ]),
  { path: '/lease/keepalive', bodies: [{ ID: lease }, { ID: unknownLease }, { ID: otherLease }] },
  put('/k/a', 'moved', { lease: otherLease }),
  put('/k/c', 'detached'),
  timeToLive(lease),
  timeToLive(otherLease),
  watch(2, [create({ ...prefix, prev_kv: true })], [call('/lease/revoke', { ID: lease })]),
  ...[lease, 0].map((ID) => call('/lease/revoke', { ID })),
  put('/k/a', 'late', { lease }),
  listLeases,
  // It expires.
  watch(3, [create({ key: '/short' })], [grant(30, 5), put('/short', 'x', { lease: 30 })]),
  timeToLive(30),
  readAll,
  ...[1, 0, -1].map((TTL, at) => grant(40 + at, TTL)),
  call('/lease/grant', { TTL: 60 }, { varying: ['ID'] }),
];

export const password = 'secret';
const guarded = [
  ...[prefix, { key: '/other' }, everything].flatMap((span) => [
    range(span),
    txn({ compare: [span] }),
    txn({ success: [nested({ success: [reads(span)] })] }),
    watch(1, [create(span)]),
  ]),
  put('/k/a', 'denied'),
  remove({ key: '/k/a' }),
  timeToLive(lease),
  timeToLive(lease, false),
  timeToLive(otherLease),
  call('/lease/keepalive', { ID: lease }),
  call('/lease/revoke', { ID: lease }),
  listLeases,
];
const auth = [
  put('/other', 'foreign', { lease: otherLease }),
  call('/auth/authenticate', { name: 'reader', password }),
  ...['root', 'reader'].flatMap((name) => [
    call('/auth/user/add', { name, password }),
    call('/auth/role/add', { name }),
    call('/auth/user/grant', { user: name, role: name }),
  ]),
  call('/auth/role/grant', { name: 'reader', perm: prefix }),
  call('/auth/enable', {}),
  call('/auth/authenticate', { name: 'reader', password: 'wrong' }),
  ...guarded,
  ...(['reader', 'stale'] as const).flatMap((as) => guarded.map((request) => ({ ...request, as }))),
  call('/auth/disable', {}, { as: 'root' }),
  ...[range(prefix), watch(1, [create(prefix)])].map((request) => ({
    ...request,
    as: 'stale' as const,
    afterAuth: true,
  })),
];

const raiseAlarm = (action: string) => call('/maintenance/alarm', { action, memberID: 1, alarm: 'NOSPACE' });
const noSpace = [
  raiseAlarm('ACTIVATE'),
  put('/k/a', 'full'),
  txn({ success: [puts('/t')] }),
  txn({ success: [deletes({ key: '/k/a' })] }),
  remove({ key: '/k/b' }),
  grant(50),
  call('/lease/keepalive', { ID: lease }),
  readAll,
];

/** `L2svYQ==` is `/k/a`. The parser's messages differ between builds of one release. */
const rangeAsText = (text: string) => call('/kv/range', {}, { http: { text }, varying: ['error', 'message'] });
const gateway = [
  ...[
    '',
    '{',
    '[]',
    '{"key": null}',
    '{"key": "not base64!"}',
    '{"key": "L2svYQ"}',
    '{"key": "L2svYQ==", "unknown": 1}',
    '{"key": "L2svYQ==", "key": "L2svYQ=="}',
    '{"key": "L2svYQ==", "countOnly": true}',
    '{"key": "L2svYQ==", "count_only": "true"}',
    '{"key": "L2svYQ==", "range_end": null}',
    '{"key": "L2svYQ==", "revision": "8"}',
    '{"key": "L2svYQ==", "revision": 8.0}',
    '{"key": "L2svYQ==", "sort_order": 2}',
    '{"key": "L2svYQ==", "sort_order": "descend"}',
  ].map(rangeAsText),
  ...['/v3beta', '/v3alpha'].map((old) => call('/kv/range', prefix, { http: { prefix: old } })),
  call('/kv/range', {}, { http: { method: 'GET' } }),
  call('/kv/unknown', {}, { http: {} }),
  call('/kv/lease/timetolive', { ID: lease }, { http: {}, varying: ['TTL'] }),
  call('/kv/lease/leases', {}, { http: {} }),
  call('/kv/lease/revoke', { ID: lease }, { http: {} }),
  call('/health', {}, { http: { method: 'GET', prefix: '' } }),
];

const subjects = { ranges, writes, transactions, watches, fragments, compactions, leases, auth, noSpace, gateway };

/** Each gets a new member, so that a difference in one does not change the revisions of the others. */
export const conversations: Readonly<Record<string, readonly Request[]>> = Object.fromEntries(
  Object.entries(subjects).map(([subject, requests]) => [subject, [...seed, ...requests]]),
);

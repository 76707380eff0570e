import { describe, expect, test } from '@jest/globals';
import { flagsOf } from '../../../../infra/cdk/settings/flagSettings.ts';
import { parseSettings, settingsFromContext } from '../../../../infra/cdk/settings/settings.ts';

const flags = (settings: object) => flagsOf(parseSettings({ etcdVersion: '3.7.4', ...settings }));
const needed = 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256';

describe('named settings', () => {
  test('give no flag by default', () => expect(flags({})).toEqual([]));

  test('become flags, also from the command line', () => {
    const given = { maxRequestBytes: '10485760', maxTxnOps: '1024', watchProgressSeconds: '5', logLevel: 'warn' };
    const context = Object.entries({ ...given, compactionMinutes: '30' }).map(([name, text]) => [
      `etcd-appliance.${name}`,
      text,
    ]);
    expect(flags(settingsFromContext(Object.fromEntries(context)))).toEqual([
      'auto-compaction-mode=periodic',
      'auto-compaction-retention=30m',
      'log-level=warn',
      'max-request-bytes=10485760',
      'max-txn-ops=1024',
      'watch-progress-notify-interval=5s',
    ]);
    expect(flags({ compactionRevisions: 1000 })).toEqual([
      'auto-compaction-mode=revision',
      'auto-compaction-retention=1000',
    ]);
  });

  test('have the cipher suites in the names and the order that every release accepts', () => {
    const cipherSuites = ['TLS_RSA_WITH_AES_256_GCM_SHA384', 'tls_ecdhe_ecdsa_with_chacha20_poly1305_sha256', needed];
    expect(flags({ cipherSuites })).toEqual([
      `cipher-suites=${needed},TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305,TLS_RSA_WITH_AES_256_GCM_SHA384`,
    ]);
  });

  test.each<[object, RegExp]>([
    [{ maxRequestBytes: 10_485_761 }, /maxRequestBytes is 10485761; allowed: .* to 10485760/],
    [{ logLevel: 'fatal' }, /logLevel is "fatal"; allowed: debug/],
    [{ cipherSuites: [] }, /cipherSuites .* includes TLS_ECDHE_ECDSA/],
    [{ cipherSuites: ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'] }, /cipherSuites .* includes TLS_ECDHE_ECDSA/],
    [{ cipherSuites: [needed, 'TLS_AES_128_GCM_SHA256'] }, /cipherSuites .* of TLS 1\.2/],
    [
      { cipherSuites: [needed], adopt: { endpoints: ['http://10.0.0.1:2379'] } },
      /adopt is set, but cipherSuites lacks/,
    ],
    [{ compactionHours: 0, compactionMinutes: 5 }, /compactionHours is 0, and compactionMinutes is 5; allowed: one/],
    [{ compactionMinutes: 5, compactionRevisions: 9 }, /compactionMinutes is 5, and compactionRevisions is 9/],
    [{ etcdVersion: '3.3.27', logLevel: 'warn' }, /etcdVersion is 3\.3\.27, but logLevel needs etcd 3\.4\.0 or later/],
    [{ etcdVersion: '3.3.6', cipherSuites: [needed] }, /cipherSuites needs etcd 3\.3\.7/],
    [{ etcdVersion: '3.2.32', compactionRevisions: 9 }, /revisions needs etcd 3\.3\.3/],
    [{ etcdVersion: '3.4.15', maxRequestBytes: 5_000_000 }, /maxRequestBytes above 4000000 needs etcd 3\.5\.5/],
    [
      { etcdVersion: '3.6.17', etcdFlags: ['--feature-gates=PriorityRequest=true'] },
      /priority-request needs etcd 3\.7/,
    ],
  ])('are refused: %j', (settings, message) => expect(() => flags(settings)).toThrow(message));
});

describe('etcdFlags', () => {
  test.each([
    [{ 'compaction-batch-limit': 500 }],
    [{ '--experimental-compaction-batch-limit': '500' }],
    [{ ETCD_COMPACTION_BATCH_LIMIT: 500 }],
    [{ compactionBatchLimit: 500 }],
    [['--compaction-batch-limit=500']],
    [['-compaction-batch-limit 500']],
  ])('accepts %j', (etcdFlags) => expect(flags({ etcdFlags })).toEqual(['compaction-batch-limit=500']));

  test('accepts switches and feature gates', () => {
    const etcdFlags = ['--enable-pprof', '--feature-gates=StopGRPCServiceOnDefrag=true, PriorityRequest=false'];
    expect(flags({ etcdFlags })).toEqual([
      'enable-pprof=true',
      'priority-request=false',
      'stop-grpc-service-on-defrag=true',
    ]);
  });

  const spellings = (name: string) => [
    { [name]: 'x' },
    { [`--${name}=x`]: true },
    { [`ETCD_${name.toUpperCase().replaceAll('-', '_')}`]: 'x' },
    [`-${name}`],
    [`--${name} x`],
    [` --${name.toUpperCase()}=x`],
    [`--experimental-${name.replaceAll('-', '_')}=x`],
    [`--feature-gates=PriorityRequest=true,${name.replaceAll('-', '')}=true`],
  ];
  test.each([
    ['config-file', 'replace all other flags'],
    ['force-new-cluster', 'membership'],
    ['initial-cluster-state', 'membership'],
    ['wal-dir', 'where the data is'],
    ['unsafe-no-fsync', 'durability'],
    ['listen-client-http-urls', 'separateHttpPort'],
    ['peer-bind-addr', 'listeners'],
    ['peer-ca-file', 'TLS'],
    ['client-cert-auth', 'TLS'],
    ['auth-token', 'tokens'],
    ['initial-corrupt-check', 'corruption checks'],
    ['compact-hash-check', 'corruption checks'],
    ['all-alpha', 'corruption checks'],
    ['lease-checkpoint', 'control it'],
    ['quota-backend-bytes', 'quotaMiB'],
  ])('refuses %s in every spelling', (name, why) => {
    for (const etcdFlags of spellings(name)) expect(() => flags({ etcdFlags })).toThrow(why);
  });

  test.each([
    'basic --force-new-cluster',
    'basic\n--unsafe-no-fsync',
    'basic\n',
    '$HOME',
    '%n',
    '"basic"',
    '1s;2s',
    '',
    null,
    ['1s'],
  ])('refuses the value %j', (value) => {
    for (const name of ['metrics', 'grpc-keepalive-timeout', 'backend-batch-limit', 'enable-pprof'])
      expect(() => flags({ etcdFlags: { [name]: value } })).toThrow(`"${name}", which is refused: its value is`);
  });

  test.each<[unknown, RegExp]>([
    [{ 'max-request-bytes': 1 }, /use the setting maxRequestBytes/],
    [{ 'grpc-keepalive': '1s' }, /no such flag; allowed: .*grpc-keepalive-interval/],
    [{ constructor: 1 }, /no such flag/],
    [{ 'grpc-keepalive-timeout': 20 }, /allowed: a duration with its unit/],
    [['--metrics=basic', 'ETCD_METRICS=basic'], /"metrics", which is refused: it is given twice/],
    ['--metrics=basic', /etcdFlags is "--metrics=basic"; allowed: flags and their values/],
  ])('refuses %j', (etcdFlags, message) => expect(() => flags({ etcdFlags })).toThrow(message));
});

test.each([
  [{ etcdVersion: '3.5.7' }, 'separateHttpPort needs etcd 3.5.8'],
  [{ regions: ['eu-west-1', 'eu-central-1'].map((region, at) => ({ region, members: 3 - at })) }, 'regions is set'],
])('a separate port for HTTP is refused with %j', (settings, message) => {
  expect(() => parseSettings({ separateHttpPort: true, ...settings })).toThrow(message);
});

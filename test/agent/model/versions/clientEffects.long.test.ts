/** The table of effects on clients against real etcd: neighbouring minors get the same requests. */
import { describe, expect, test } from '@jest/globals';
import { parseMinor } from '#model/versions/versions.ts';
import { planUpgrade } from '../../../../tasks/upgrade/decide/upgradePlan.ts';
import { upgradeInput } from '../../../../tasks/upgrade/decide/upgradeRequest.ts';
import { currentReleases, ladder } from '../../../etcdVersions.ts';
import { factsOf, surveyOf } from '../../../tasks/cluster/decide/surveys.ts';
import { converse, type Exchange, type Protocol } from './answers/converse.ts';
import { acceptedDifferences, compareExchanges, type Difference } from './answers/differences.ts';
import { conversations } from './answers/requests.ts';

const releases = ladder.filter((release) => parseMinor(release) === '3.4' || currentReleases.includes(release));
const hops = releases.slice(1).map((to, at) => [releases[at] ?? '', to] as const);

/** Most releases are in two hops. */
const known = new Map<string, readonly Exchange[]>();

async function readExchanges(version: string, protocol: Protocol, subject: string): Promise<readonly Exchange[]> {
  const key = `${version} ${protocol} ${subject}`;
  const exchanges = known.get(key) ?? (await converse(version, protocol, conversations[subject] ?? []));
  known.set(key, exchanges);
  return exchanges;
}

async function findDifferences(from: string, to: string, protocol: Protocol): Promise<readonly Difference[]> {
  const differences: Difference[] = [];
  for (const subject of Object.keys(conversations)) {
    const older = await readExchanges(from, protocol, subject);
    const newer = await readExchanges(to, protocol, subject);
    expect(newer).toHaveLength(older.length);
    for (const [at, exchange] of older.entries())
      for (const change of compareExchanges(exchange, newer[at] as Exchange))
        differences.push({ subject, protocol, request: exchange.request, ...change });
  }
  return differences;
}

describe.each(hops)('from etcd %s to %s', (from, to) => {
  const accepted = acceptedDifferences.filter(({ minor }) => minor === parseMinor(to));

  test('the answers differ exactly as the list accepts', async () => {
    const protocols = ['gRPC', 'JSON'] as const;
    const differences = (await Promise.all(protocols.map((one) => findDifferences(from, to, one)))).flat();
    const unaccepted = differences.filter((one) => !accepted.some(({ matches }) => matches(one)));
    expect({
      unaccepted: unaccepted.slice(0, 30).map((one) => JSON.stringify(one).slice(0, 1_000)),
      gone: accepted.filter(({ matches }) => !differences.some(matches)).map(({ what }) => what),
    }).toEqual({ unaccepted: [], gone: [] });
  });

  test('the plan warns of each difference that can break a client', () => {
    // Unknown auth counts as on, and does not refuse the hop to 3.5.
    const survey = surveyOf('i-1', { version: from }, { authEnabled: null });
    const facts = factsOf([survey], {
      releases: [from, to].map((version) => ({ version, from: 'bucket', arch: null })),
    });
    const planned = planUpgrade(facts, upgradeInput.read({ to }), 'etcd');
    const warnings = accepted.flatMap(({ warning }) => (warning ? [expect.stringMatching(warning)] : []));
    expect(planned).toMatchObject({ plan: { warnings: expect.arrayContaining(warnings) } });
  });
});

/** What an agent reports about the peer ports, from the answers to its probes. */
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import type { ClusterView } from '../../../../../agent/duties/runtime/view/clusterView.ts';
import type { Observation } from '../../../../../agent/duties/runtime/view/observe.ts';
import { createPeerProbes, type ProbeSources } from '../../../../../agent/duties/runtime/view/peerProbes.ts';
import { partly } from '../../../../partly.ts';
import { knownMember } from '../../../model/members.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** The milliseconds until a port answers, or how it fails. */
type Port = number | 'refuses' | 'drops';

function probingAgent(scheme = 'http') {
  const members = ['a', 'b', 'c', 'learner'].map((id) =>
    knownMember(id, { id, peerUrls: [`${scheme}://${id}:2380`], isLearner: id === 'learner' }),
  );
  const world = {
    pid: 1,
    isListing: true,
    leaderId: null as string | null,
    ports: {} as Record<string, Port>,
    probed: [] as string[],
  };
  const sources = partly<ProbeSources>({
    identity: { address: 'a' },
    clock: { monotonicMs: () => Date.now() },
    transport: {
      peerIdentity() {
        throw new Error('this instance has no peer certificate yet');
      },
    },
    readClusterView: async () => partly<ClusterView>({ state: { members } }),
  });
  const probes = createPeerProbes(sources, async (url, _, timeoutMs) => {
    const { hostname } = new URL(url);
    const port = world.ports[hostname] ?? 2;
    world.probed.push(hostname);
    await new Promise((resolve) => setTimeout(resolve, { refuses: 1, drops: timeoutMs }[port] ?? Number(port)));
    if (typeof port === 'string') throw new Error(port);
  });
  /** Returns all states that were reported for each port. */
  async function run(seconds: number): Promise<Record<string, string>> {
    const seen: Record<string, Set<string>> = { a: new Set(), b: new Set(), c: new Set() };
    for (let second = 0; second < seconds; second++) {
      const status = partly<Observation['status']>({ leaderId: world.leaderId });
      if (second % 5 === 0) probes.round({ pid: world.pid, status, ...(world.isListing && { listed: members }) });
      await jest.advanceTimersByTimeAsync(1_000);
      for (const [id, states] of Object.entries(seen)) states.add(probes.peerPorts()?.[id] ?? 'unknown');
    }
    return Object.fromEntries(Object.entries(seen).map(([id, states]) => [id, [...states].join(' ')]));
  }
  return { world, probes, run };
}

test('ports that answer stay open, and are probed less often than the member is checked', async () => {
  const { world, run } = probingAgent();
  await run(20);
  world.probed = [];
  expect(await run(60)).toEqual({ a: 'open', b: 'open', c: 'open' });
  expect(world.probed.filter((host) => host === 'b').length).toBeLessThan(60 / 5 / 2);
  expect(world.probed).not.toContain('learner');
});

test.each<Port>(['drops', 'refuses'])(
  'a port that %s connections is closed within 45 s, and opens again',
  async (port) => {
    const { world, run } = probingAgent();
    await run(20);
    world.ports.b = port;
    expect(await run(45)).toEqual({ a: 'open', b: expect.stringMatching(/failing closed$/), c: 'open' });
    world.ports.b = 2;
    expect((await run(20)).b).toBe('unknown open');
  },
);

test.each([1_800, 5_000, 12_000])('a port that answers after %i ms is slow, and never closed', async (ms) => {
  const { world, probes, run } = probingAgent();
  await run(20);
  world.ports.b = ms;
  expect((await run(180)).b).not.toContain('closed');
  expect(probes.peerPorts()?.b).toBe('slow');
});

test('a restart of 20 s closes no port', async () => {
  const { world, run } = probingAgent();
  await run(15);
  world.ports.b = 'refuses';
  const during = await run(20);
  world.ports.b = 2;
  expect([during.b, (await run(20)).b]).toEqual(['failing', 'unknown open']);
});

test('after a restart of its own etcd, the agent does not vouch for its port at once', async () => {
  const { world, run } = probingAgent();
  await run(20);
  world.pid = 2;
  expect(await run(20)).toEqual({ a: 'unknown open', b: 'open', c: 'open' });
});

test('an agent that cannot connect to its own port either calls no port closed', async () => {
  const { world, run } = probingAgent();
  world.ports = { a: 'refuses', b: 'refuses', c: 'refuses' };
  expect(await run(90)).toEqual({ a: 'failing', b: 'failing', c: 'failing' });
});

test.each<Port>(['drops', 'refuses'])(
  'the port of a member that serves is closed if it %s its own agent',
  async (port) => {
    const { world, probes, run } = probingAgent();
    Object.assign(world, { leaderId: 'b', ports: { a: port, c: port } });
    await run(45);
    expect(probes.peerPorts()).toEqual({ a: 'closed', b: 'open', c: 'closed' });
    world.leaderId = null;
    expect((await run(10)).a).toBe('closed');
    await run(20);
    expect(probes.peerPorts()).toEqual({ a: 'failing', b: 'open', c: 'failing' });
  },
);

test('the port of a member that hangs is not closed', async () => {
  const { world, run } = probingAgent();
  world.leaderId = 'b';
  await run(30);
  Object.assign(world, { leaderId: null, ports: { a: 'drops' } });
  expect((await run(90)).a).not.toContain('closed');
});

test('an agent that has stood still during a probe does not call that port closed', async () => {
  const { world, probes, run } = probingAgent();
  await run(15);
  world.ports.b = 'drops';
  await run(1);
  jest.setSystemTime(Date.now() + 60_000);
  expect(probes.peerPorts()?.b).toBe('failing');
});

test('an agent whose etcd lists no members probes those that the others list', async () => {
  const { world, probes, run } = probingAgent();
  Object.assign(world, { isListing: false, ports: { b: 'drops' } });
  await run(60);
  expect(probes.peerPorts()).toEqual({ a: 'open', b: 'closed', c: 'open' });
});

test('without a certificate, ports with TLS are unknown', async () => {
  const { world, run } = probingAgent('https');
  expect([await run(60), world.probed]).toEqual([{ a: 'unknown', b: 'unknown', c: 'unknown' }, []]);
});

/** A cluster with old and new members, seen by the agent of n1. Its members and parts record their calls in order. */
import { expect, vi } from 'vitest';
import type { AdoptionContext } from '../../../../agent/commands/adoptionContext.ts';
import type { AdoptionOptions } from '../../../../agent/duties/membership/adoption.ts';
import type { ClusterState } from '../../../../agent/duties/view/clusterView.ts';
import { knownMember } from '../../etcd/members.ts';
import { deadlines } from '../../host/builtins.ts';
import { gatewayStub } from '../gatewayStub.ts';
import { createTrace } from '../trace.ts';

/** @param names `o1` is an old member, `n1` a new one. With `-` it is down. The first one leads. Ids count from 1 */
export async function mixedCluster(names: string, phase: string, old: object = {}) {
  const { done, call, turns } = createTrace();
  const [keys, audited] = [new Map<string, string>(), [] as object[]];
  const start = async (one: string, index: number) => {
    const [name, healthy] = [one.slice(0, 2), !one.endsWith('-')];
    const address = await gatewayStub(index + 1, (url, body, { request: { method, headers }, text }) => {
      const [path = '', query] = url.replace('/v2/keys', '').split('?');
      if (!healthy) expect.fail('down');
      if (path === '/version') return { etcdserver: '3.3.27' };
      if (method === 'GET' && !keys.has(path)) throw new Error('Key not found', { cause: 404 });
      if (method === 'GET') return { node: { value: keys.get(path) } };
      const form = new URLSearchParams(query ?? text);
      if (method === 'PUT') keys.set(path, String(form.get('value')));
      if (method === 'DELETE' && keys.get(path) === form.get('prevValue')) keys.delete(path);
      const details = [body.ID, headers.token, form.has('prevExist') && 'if new'];
      done.push([`${name}:`, method, path, ...details].filter(Boolean).join(' '));
      return {};
    });
    const peerUrls = [`http://127.0.0.${index + 1}:2380`];
    return { ...knownMember(name, { id: `${index + 1}`, foreign: name[0] === 'o', healthy, peerUrls }), address };
  };
  const members = await Promise.all(names.split(' ').map(start));
  const oldMembers = members.filter(({ foreign }) => foreign).map((one) => ({ ...one, instanceId: `i-${one.name}` }));
  const adoption = { phase, old: { members: oldMembers, ...old } };
  const seen = {
    members,
    leaderId: '1',
    version: '3.3.27',
    sinceChangeMs: 60_000,
    adoption,
    regions: [],
    outside: null,
    peers: members.map(({ address, healthy }) => ({ address, healthy, version: '3.3.27' })),
    instances: members.filter(({ foreign }) => !foreign),
    settings: { members: 2, hostedZone: {} },
  } as unknown as ClusterState;
  const readClusterView = vi.fn(async (): Promise<object> => ({ seen }));
  const context = {
    identity: { instanceId: 'n1', cluster: 'main' },
    fencingToken: 1,
    isSuperseded: () => false,
    turns,
    readClusterView,
    receivedAtMs: 1_000_000,
    nowMs: () => 0,
    log: () => {},
    record: {
      readLock: async () => ({ holder: 'AdoptCluster', token: 1, allowsJoining: true }),
      readAdoption: async () => adoption,
      audit: async (entry: object) => void audited.push(entry),
    },
    dns: { reconcile: call('dns'), reconcileOldNames: call('old names') },
    transport: { trustOldCluster: call('trust') },
    oldAccess: { credentials: async () => ({ token: 'root-token' }) },
    instances: { byId: async () => ({ state: 'running' }) },
  } as unknown as AdoptionContext & AdoptionOptions;
  return { context, seen, done, keys, audited, readClusterView, timeouts: deadlines().requestedMs };
}

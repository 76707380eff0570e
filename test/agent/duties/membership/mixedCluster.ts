/** A cluster with old and new members, seen by the agent of n1. Its members and parts record their calls in order. */

import { fail } from 'node:assert';
import { jest } from '@jest/globals';
import type { AdoptionRecord } from '#model/record/adoption.ts';
import type { AdoptionContext } from '../../../../agent/commands/adoptionContext.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import type { ClusterState } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { deadlines } from '../../../fakes/time.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { createTrace } from '../trace.ts';

/** @param names `o1` is an old member, `n1` a new one. With `-` it is down. The first one leads. Ids count from 1 */
export async function mixedCluster(names: string, phase: string, old: object = {}) {
  const { done, call, turns } = createTrace();
  const [keys, audited] = [new Map<string, string>(), [] as object[]];
  function read(key: string) {
    if (!keys.has(key)) throw new Error('Key not found', { cause: 404 });
    return { node: { value: keys.get(key) } };
  }
  function change(method: string | undefined, key: string, form: URLSearchParams): void {
    if (method === 'PUT') keys.set(key, String(form.get('value')));
    if (method === 'DELETE' && keys.get(key) === form.get('prevValue')) keys.delete(key);
  }
  const start = async (one: string, index: number) => {
    const [name, healthy] = [one.slice(0, 2), !one.endsWith('-')];
    const address = await startEtcdStub(index + 1, (url, body, { request: { method, headers }, text }) => {
      const [path = '', query] = url.replace('/v2/keys', '').split('?');
      if (!healthy) fail('down');
      if (path === '/version') return { etcdserver: '3.3.27' };
      if (method === 'GET') return read(path);
      const form = new URLSearchParams(query ?? text);
      change(method, path, form);
      const details = [body.ID, headers.token, form.has('prevExist') && 'if new'];
      done.push([`${name}:`, method, path, ...details].filter(Boolean).join(' '));
      return {};
    });
    const peerUrls = [`http://127.0.0.${index + 1}:2380`];
    return { ...knownMember(name, { id: `${index + 1}`, foreign: name[0] === 'o', healthy, peerUrls }), address };
  };
  const members = await Promise.all(names.split(' ').map(start));
  const oldMembers = members.filter(({ foreign }) => foreign).map((one) => ({ ...one, instanceId: `i-${one.name}` }));
  const adoption = { phase: phase as AdoptionRecord['phase'], old: { members: oldMembers, ...old } };
  const state = partly<ClusterState>({
    members,
    leaderId: '1',
    version: '3.3.27',
    sinceChangeMs: 60_000,
    adoption,
    regions: [],
    outside: null,
    peers: members.map(({ address, healthy }) => ({ address, healthy, version: '3.3.27' })),
    instances: members.flatMap(({ foreign, address }) => (foreign ? [] : { address })),
    settings: { members: 2, hostedZone: {} },
  });
  const readClusterView = jest.fn(async (): Promise<object> => ({ state }));
  const context = partly<AdoptionContext & AgentContext>({
    ...contextWith({ clock: { awsMs: () => 0 } }),
    identity: { instanceId: 'n1', cluster: 'main' },
    fencingToken: 1,
    isSuperseded: () => false,
    isAbandoned: () => false,
    turns,
    readClusterView,
    receivedAtMs: 1_000_000,
    record: {
      lock: async () => ({ holder: 'AdoptCluster', token: 1, allowsJoining: true }),
      adoption: async () => adoption,
      audit: async (entry: object) => void audited.push(entry),
    },
    dns: { reconcile: call('dns'), reconcileOldNames: call('old names') },
    transport: { trustOldCluster: call('trust') },
    oldAccess: { credentials: async () => ({ token: 'root-token' }) },
    instances: { byId: async () => ({ state: 'running' }) },
  });
  return { context, state, done, keys, audited, readClusterView, timeouts: deadlines().requestedMs };
}

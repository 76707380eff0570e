/** The surroundings of the duty for users. The record, Secrets Manager and the clock are plain objects. */
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import type { DormantRecord } from '#model/record/dormant.ts';
import type { LockRecord, TransportRecord } from '#model/record/record.ts';
import type { CertifiedClient } from '#model/security/clientCertificates.ts';
import type { Acceptance, AuthRecord, AuthState } from '#model/users/authRecord.ts';
import { passwordSecretName } from '#model/users/declaredUsers.ts';
import type { AccessRecord, AccessState } from '#model/users/openAccess.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import { partly } from '../../../partly.ts';
import { awsAnswering, contextWith } from '../context.ts';

export type UsersWorld = ReturnType<typeof createUsersWorld>;

const startMs = Date.now();

/** A client with one valid certificate. */
export function certified(name: string, more: Partial<CertifiedClient> = {}): CertifiedClient {
  const { gateway = false } = more;
  const valid = { state: 'valid', validWithCommonName: !gateway, validForGateway: gateway } as const;
  return { name, serial: '1', notAfter: '2100-01-01T00:00:00.000Z', gateway, dismissed: false, ...valid, ...more };
}

export function createUsersWorld() {
  const world = {
    settings: {} as Partial<Pick<ClusterSettings, 'users' | 'auth' | 'writtenAt'>>,
    clients: [] as readonly CertifiedClient[] | Error,
    lock: null as LockRecord | null,
    transport: null as TransportRecord | null,
    dormant: null as DormantRecord | null,
    auth: null as AuthRecord | null,
    access: null as AccessRecord | null,
    secrets: new Map<string, string>(),
    /** The agent's log and audit trail. */
    written: [] as unknown[],
    requestedBackups: 0,
    nowMs: 0,
    /** Runs before each call of an agent to the record or to Secrets Manager. */
    beforeCall: async (_name: string): Promise<unknown> => null,
    setSecret(user: string, password: string): void {
      world.secrets.set(passwordSecretName('test', user), JSON.stringify({ username: user, password }));
    },
    /** As the command `users --accept`. */
    accept(accepted: Acceptance = true): void {
      world.auth = world.auth && { ...world.auth, accepted, token: world.auth.token + 1 };
    },
    /** As a recovery, when it has chosen the data. */
    noteRestore(): void {
      const raisesRevisionsTo = (world.dormant?.data.raisesRevisionsTo ?? 0) + 1;
      world.dormant = partly({ data: { raisesRevisionsTo } });
    },
  };
  return world;
}

/** @param sleep absent: the agent really waits */
export function agentIn(world: UsersWorld, address: string, sleep?: (ms: number) => Promise<unknown>) {
  const answer = <Result>(name: string, result: () => Result) => world.beforeCall(name).then(result);
  return contextWith({
    identity: { address, cluster: 'test' },
    reports: createReports(),
    log: (...line: unknown[]) => void world.written.push(line),
    clock: { monotonicMs: () => world.nowMs, awsMs: () => startMs + world.nowMs, ...(sleep && { sleep }) },
    record: {
      settings: () => answer('readSettings', () => world.settings),
      bootstrap: async () => ({ members: [{ peerUrl: 'https://' }] }),
      transport: async () => world.transport,
      adoption: async () => null,
      upgrade: async () => null,
      dormant: async () => world.dormant,
      lock: () => answer('readLock', () => world.lock),
      readAuth: () => answer('readAuth', () => world.auth),
      replaceAuth: (before: AuthRecord | null, after: AuthState) =>
        answer('replaceAuth', () => {
          if (before?.token !== world.auth?.token) return false;
          const token = (before?.token ?? 0) + 1;
          world.auth = JSON.parse(JSON.stringify({ ...after, cluster: 'test', item: 'auth', token }));
          return true;
        }),
      access: () => answer('readAccess', () => world.access),
      replaceAccess: (before: AccessRecord | null, after: AccessState) =>
        answer('replaceAccess', () => {
          if (before?.token !== world.access?.token) return false;
          const token = (before?.token ?? 0) + 1;
          world.access = JSON.parse(JSON.stringify({ ...after, cluster: 'test', item: 'access', token }));
          return true;
        }),
      readCertifiedClients: () =>
        answer('readCertifiedClients', () => {
          if (world.clients instanceof Error) throw world.clients;
          return world.clients;
        }),
      requestBackup: async () => void world.requestedBackups++,
      audit: (entry: unknown) => answer('audit', () => void world.written.push(entry)),
    },
    aws: awsAnswering(async (_service, _target, input) => {
      await world.beforeCall('readSecret');
      const SecretId = 'SecretId' in input ? String(input.SecretId) : '';
      if (!world.secrets.has(SecretId)) throw new Error('ResourceNotFoundException');
      return { SecretString: world.secrets.get(SecretId) };
    }),
  });
}

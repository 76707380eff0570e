/** Manages how etcd is reached: by TLS, by plain HTTP, or by both during a migration. */
import { areSecure } from '#model/dns/addresses.ts';
import { clusterDomain } from '#model/dns/dnsRecords.ts';
import { lastingNames } from '#model/dns/endpointNames.ts';
import { getTransport, type TlsFiles } from '#model/process/arguments.ts';
import type { BootstrapRecord } from '#model/record/record.ts';
import type { TransportMode } from '#model/record/start.ts';
import { takesRevocationList } from '#model/security/revocations.ts';
import { findEndedAccessAtMs, isRestartDue, nothingTakenBack, readsRevocationList } from '#model/security/takenBack.ts';
import {
  type CertificatesAtStart,
  type ClusterTransport,
  certificatesFit,
  clusterTransport,
  identifyCertificatesAtStart,
  newMemberTransport,
  securePort,
} from '#model/security/transport.ts';
import { type Handshake, handshakeWith } from '../../clients/etcd/etcdHandshake.ts';
import { presentToEtcd } from '../../clients/etcd/etcdHttp.ts';
import { describeError, fallBackTo } from '../../host/errors.ts';
import { keptNote } from '../../host/keptNote.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { Disk } from '../runtime/disk.ts';
import type { Transport } from '../runtime/services/transport.ts';
import type { Certificates } from './certificates.ts';
import type { ClientAccess } from './clientAccess.ts';
import type { OldAccess } from './oldAccess.ts';

const connectTimeoutMs = 2_000;

export function createTransport(
  { identity, layout, record, log, clock, disk }: AgentBasics & { readonly disk: Disk },
  certificates: Certificates,
  oldAccess: Pick<OldAccess, 'trust'>,
  clientAccess: ClientAccess,
): Transport {
  const atStart = keptNote<CertificatesAtStart | null>(markersOnRoot(layout.state).startedWithCertificates, null, log);
  let cluster: ClusterTransport | null = null;
  let born: BootstrapRecord | null = null;

  const own = (): TransportMode | null => {
    const spec = disk.member();
    return spec === null ? null : getTransport(spec);
  };

  /** If this member serves only TLS, the agent does not use plain HTTP, unless a migration is in progress. */
  function present(): void {
    const settled = cluster?.settled ?? 'plain';
    const serves = own() ?? settled;
    const anyTls = serves !== 'plain' || settled !== 'plain' || cluster?.moving === true;
    const strict = serves === 'tls' && (cluster === null || (settled === 'tls' && !cluster.moving));
    if (!anyTls || certificates.onDisk() === null) presentToEtcd(null);
    else presentToEtcd(certificates.identity(), !strict);
  }

  async function secure(): Promise<TlsFiles> {
    await certificates.ensure();
    present();
    return certificates.files;
  }

  async function readClusterTransport(): Promise<ClusterTransport> {
    const item = await record.read('transport');
    // The record is written once, so it is not read again.
    if (item === null) born ??= await record.read('bootstrap');
    // Before an adoption, the agents only connect to the old cluster.
    const old = item === null && born === null ? (await record.read('settings'))?.adopt : undefined;
    cluster = old && areSecure(old.endpoints) ? { settled: 'tls', moving: false } : clusterTransport(born, item);
    return cluster;
  }

  const startedWith = () => (own() === 'plain' ? null : atStart.value);

  const getTakenBackAtStart = () => atStart.value?.takenBack ?? nothingTakenBack;

  function mustEndAccess(): boolean {
    const current = clientAccess.current();
    if (disk.member()?.tls === undefined || current === null) return false;
    return isRestartDue(atStart.value ?? {}, current, clock.awsMs());
  }

  function countListedRevocations(): number {
    if (!readsRevocationList(atStart.value ?? {})) return 0;
    return (clientAccess.current() ?? getTakenBackAtStart()).revocations;
  }

  async function refreshTransport(): Promise<void> {
    const before = JSON.stringify(cluster);
    const current = await readClusterTransport();
    if (JSON.stringify(current) === before) return;
    log('how the cluster is served', { ...current });
    present();
  }

  function read(version: string) {
    const [started, onDisk] = [startedWith(), certificates.onDisk()];
    return {
      started: started && identifyCertificatesAtStart(version, started),
      onDisk: onDisk && identifyCertificatesAtStart(version, onDisk),
    };
  }

  async function handshake(): Promise<Handshake | null> {
    const spec = disk.member();
    if (spec === null) return null;
    const port = securePort(spec.version, getTransport(spec));
    return handshakeWith(identity.address, certificates.identity(), connectTimeoutMs, port);
  }

  return {
    files: certificates.files,
    secure,
    async secureWithNewCertificates() {
      if (!(await certificates.ensure(undefined, await oldAccess.trust())))
        await certificates.renew().catch((error: Error) => {
          log('new certificates not requested', { error: describeError(error) }, 'warn');
        });
      present();
      return certificates.files;
    },
    async trustOldCluster() {
      if ((await readClusterTransport()).settled === 'tls')
        await certificates.ensure(undefined, await oldAccess.trust());
      present();
    },
    peerIdentity: () => certificates.identity('peer'),
    own: () => own() ?? cluster?.settled ?? 'plain',
    present,
    async obtain(wanted) {
      await certificates.ensure();
      const fits = () => {
        const there = certificates.onDisk();
        return there !== null && certificatesFit(there, wanted);
      };
      if (!fits()) await certificates.renew();
      present();
      if (!fits()) throw new Error('the certificate signer returned certificates of another CA than requested');
    },
    state() {
      const endsAtMs = disk.member()?.tls === undefined ? null : certificates.endsAtMs();
      if (endsAtMs === null) return null;
      const trustedCount = startedWith()?.trusted.length;
      const lifetimeSeconds = certificates.lifetimeMs() / 1_000;
      return {
        endsAt: new Date(endsAtMs).toISOString(),
        lifetimeSeconds,
        names: certificates.serverNames(),
        takenBack: getTakenBackAtStart(),
        listedRevocations: countListedRevocations(),
        trustedCount,
      };
    },
    problems: () => (disk.member()?.tls === undefined ? [] : certificates.problems()),
    async renew() {
      // An instance that only waits for an adoption has certificates too.
      certificates.removeOldKeys();
      if (disk.member()?.tls === undefined) return;
      const settings = await record.read('settings').catch(fallBackTo(null));
      const domain = settings && clusterDomain(settings.cluster, settings.hostedZone.name).replace(/\.$/, '');
      const names = [domain ? lastingNames(domain) : [], settings?.loadBalancer?.dnsName ?? []].flat();
      // If the secret cannot be read, the old CA stays trusted.
      const old = await oldAccess.trust().catch(fallBackTo(undefined));
      if (await certificates.ensure(names, old, settings?.certificateDays)) present();
    },
    async refresh() {
      await Promise.all([refreshTransport(), disk.member()?.tls && clientAccess.refresh(getTakenBackAtStart())]);
    },
    ofNewMembers: async () => newMemberTransport(await readClusterTransport()),
    ofClients: () => cluster?.settled ?? own() ?? 'plain',
    async prepareStart(version) {
      if (own() === 'plain') {
        atStart.set(null);
        return { flags: [], takenBack: nothingTakenBack };
      }
      const access = await clientAccess.prepareStart(version, getTakenBackAtStart());
      if ('hold' in access) return access;
      const { flags, takenBack } = access;
      const endedAccessAtMs = findEndedAccessAtMs(atStart.value, takenBack, clock.awsMs());
      const onDisk = certificates.onDisk();
      atStart.set(onDisk && { ...onDisk, takenBack, readsList: flags.length > 0, endedAccessAtMs });
      return access;
    },
    mustEndAccess,
    lacksRevocationList() {
      const spec = disk.member();
      if (spec === null || getTransport(spec) !== 'tls' || !takesRevocationList(spec.version)) return false;
      return clientAccess.current() !== null && !readsRevocationList(atStart.value ?? {});
    },
    startedWith,
    onDisk: certificates.onDisk,
    read,
    isStale() {
      const spec = disk.member();
      if (spec?.tls === undefined) return false;
      const { started, onDisk } = read(spec.version);
      return (started !== null && onDisk !== null && started !== onDisk) || mustEndAccess();
    },
    isShown: async () => (await handshake())?.serial === certificates.serverSerial(),
    refusesTls: async () => own() === 'both' && (await handshake()) === null,
  };
}

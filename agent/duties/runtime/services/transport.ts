/** The part of `AgentContext` that the folder certificates provides to all duties. */

import type { TlsFiles } from '#model/process/arguments.ts';
import type { TransportMode } from '#model/record/start.ts';
import type { Problem } from '#model/reports/problems.ts';
import type { TakenBack } from '#model/security/takenBack.ts';
import type { CertificateFiles, WantedCertificates } from '#model/security/transport.ts';
import type { TlsIdentity } from '../../../clients/http.ts';
import type { Description } from '../../../protocol.ts';

/** The flags with which etcd refuses revoked certificates, or why it must not start yet. */
export type AccessAtStart =
  { readonly flags: readonly string[]; readonly takenBack: TakenBack } | { readonly hold: string };

export interface Transport {
  /** Paths of the files that etcd is started with. */
  readonly files: TlsFiles;
  /**
   * Ensures that there are certificates, and uses the agent's own from now on.
   * @throws Error if there are none
   */
  secure(): Promise<TlsFiles>;
  /** Same as `secure`, with new certificates if the signer answers. */
  secureWithNewCertificates(): Promise<TlsFiles>;
  /**
   * Same as `secure`, with matching certificates. Requests new ones if those on disk do not match.
   * @throws Error if none match
   */
  obtain(wanted: WantedCertificates): Promise<void>;
  /**
   * Prepares calls to the cluster in the setting `adopt`, with the current content of its secret.
   * @throws Error if the record, the secret or the certificate signer does not answer
   */
  trustOldCluster(): Promise<void>;
  /**
   * The identity with which etcd connects to other members.
   * @throws Error if there are no certificates
   */
  peerIdentity(): TlsIdentity;
  /** Transport of this member, or of the cluster if there is no member yet. */
  own(): TransportMode;
  /** Applies the current transport to calls of etcd. Must be called after each change. */
  present(): void;
  /** When the first certificate expires, and the names of the server's; null without TLS. */
  state(): Description['tls'];
  /** Reports certificates that were not renewed in time; empty without TLS. */
  problems(): readonly Problem[];
  /** Renews certificates that are due, or that lack one of the cluster's names. */
  renew(): Promise<void>;
  /** Reads the cluster's transport, and what was taken back from clients. Keeps the last state if the record does not answer. */
  refresh(): Promise<void>;
  /**
   * Transport of new members.
   * @throws Error if the record does not answer
   */
  ofNewMembers(): Promise<TransportMode>;
  /** Last known transport for clients. */
  ofClients(): TransportMode;
  /** Must be called before each start of etcd. Records the files that etcd reads only then. */
  prepareStart(version: string): Promise<AccessAtStart>;
  /** The certificates that the running etcd was started with; null: plain HTTP, or unknown. */
  startedWith(): CertificateFiles | null;
  /** The certificates for the next start; null if one is missing. */
  onDisk(): CertificateFiles | null;
  /** `identifyCertificatesAtStart` of the certificates that etcd was started with, and of those on disk; null if there are none. */
  read(version: string): { readonly started: string | null; readonly onDisk: string | null };
  /** Whether etcd runs with outdated certificates that it does not reload, or `mustEndAccess`. */
  isStale(): boolean;
  /** Whether a restart is due because an open connection can have access that was taken back since the start. */
  mustEndAccess(): boolean;
  /** Whether etcd runs without the list of revoked certificates, and would start with it now. */
  lacksRevocationList(): boolean;
  /** Whether etcd serves the certificate on disk on its TLS port. */
  isShown(): Promise<boolean>;
  /**
   * Whether etcd should serve TLS beside plain HTTP and does not. Calls of etcd then use plain HTTP, so that they do
   * not show it.
   */
  refusesTls(): Promise<boolean>;
}

/** The commands that change a member's transport and certificates, their inputs and results. */

import * as v from 'valibot';
import { type TransportMode, transports } from '#model/record/start.ts';
import type { WantedCertificates } from '#model/security/transport.ts';
import { type Declarations, type FieldsOf, matching, returns, timeoutMs } from './declaration.ts';

const fingerprint = matching(/^[0-9a-f]{64}$/, 'a SHA-256 fingerprint: 64 hex digits');
const wantedSecurity: FieldsOf<WantedSecurity> = {
  transport: v.picklist(transports, transports.join(', ')),
  trusted: v.pipe(v.array(fingerprint, 'a list of fingerprints'), v.maxLength(4, 'at most 4 fingerprints')),
  issuer: v.union([fingerprint, v.literal('')], 'a fingerprint, or nothing'),
};

export const securityCommands = {
  /** Changes the transport or authority of a member: obtains matching certificates, and restarts etcd if necessary. */
  reconfigureMember: {
    input: {
      ...wantedSecurity,
      /** Time to become healthy, in milliseconds. The time for reading its data is added. */
      timeoutMs,
    },
    result: returns<ReconfiguredMember>(),
    needsLock: true,
  },
} satisfies Declarations;

/** The transport and certificates that a member must use. */
export interface WantedSecurity extends WantedCertificates {
  readonly transport: TransportMode;
}

export interface ReconfiguredMember extends WantedSecurity {
  readonly member: string;
  /** Milliseconds from the stop of etcd to the first answered read and write; 0 if it was not restarted. */
  readonly downMs: number;
  /** Milliseconds since the command was received. */
  readonly waitedMs: number;
}

/** The transport and certificates that a member uses, as its agent reports. */
export interface MemberSecurity extends WantedSecurity {
  /** When the first of its certificates expires, ISO 8601; null without TLS. */
  readonly endsAt: string | null;
}

/**
 * The items that the certificate signer writes: trusted authorities and issued certificates.
 * They have their own partition, because conditions of IAM protect partition keys, not sort keys.
 */

/**
 * Partition of the signer's items, which only the signer may write: instances can write the cluster's partition. It
 * holds no secret. The slash keeps it apart from all cluster names.
 */
export function authorityPartition(cluster: string): string {
  return `${cluster}/authority`;
}

/**
 * Item `certificates`: the trusted CA certificates, the signing one first. There are several while an authority is
 * being replaced. Created on the signer's first use, changed by RotateCertificateAuthority.
 */
export interface CertificateAuthorityRecord {
  /** The partition. */
  readonly cluster: string;
  readonly item: 'certificates';
  /** Increases with each write. */
  readonly revision: number;
  readonly certificates: readonly CertificateAuthority[];
}

export interface CertificateAuthority {
  /** PEM */
  readonly certificate: string;
  /** ARN of the certificate's KMS key. */
  readonly keyArn: string;
  /** Generation of the key, as in the setting `certificateAuthorityGeneration`. */
  readonly generation: number;
  /** ISO 8601 */
  readonly madeAt: string;
}

/** Item `client#<end, ISO 8601>#<serial>`: a certificate of a client. */
export interface ClientCertificateRecord {
  /** The partition. */
  readonly cluster: string;
  readonly item: string;
  readonly name: string;
  /** Hex. */
  readonly serial: string;
  /** ARN of the signing key. */
  readonly signedBy: string;
  /** ARNs of the keys whose CA certificates were issued with it. */
  readonly trusts: readonly string[];
  /** ISO 8601 */
  readonly notAfter: string;
  /** ISO 8601. Absent in records from before 1.1. */
  readonly issuedAt?: string;
  /** True if the certificate has no common name. */
  readonly gateway?: boolean;
  /** SHA-256 of its public key (SubjectPublicKeyInfo as DER), hex. Absent in records from before 2.0. */
  readonly keyHash?: string;
  /** Serial of the certificate whose key it has kept, if the client has named that. */
  readonly renews?: string;
}

export type RevokedCertificate = Pick<ClientCertificateRecord, 'name' | 'serial' | 'notAfter' | 'keyHash'>;

/** Item `revoked#<number>`: certificates that an operator has revoked. The items are never changed or deleted. */
export interface RevocationRecord {
  /** The partition. */
  readonly cluster: string;
  readonly item: string;
  /** From 1, without gaps. A member that started before the last one restarts. */
  readonly number: number;
  readonly revoked: readonly RevokedCertificate[];
}

/** Returns the text after `revoked#`. It sorts as the number does. */
export function formatRevocationNumber(number: number): string {
  return String(number).padStart(8, '0');
}

/** Item `named#<name>#dismissed`: the operator has declared that the client is gone. */
export interface ClientDismissal {
  /** The partition. */
  readonly cluster: string;
  readonly item: string;
  /** Of the client's newest certificate at that time, so that warnings name the client again after a later one. */
  readonly dismissedSerial: string;
  /**
   * The client's name. Auth never waits for it again, or its requests to the signer could keep auth off. Absent in the
   * dismissals from before 1.1, which promised that auth waits again after a later certificate.
   */
  readonly lastingFor?: string;
}

/**
 * `client#`: one item for each certificate, so their number grows with every renewal. `named#`: the index, with at most
 * four items for each name. It has the dismissal, and copies of the newest certificate (`named#<name>#newest`) and of
 * the one of each kind that ends last (`named#<name>#commonName`, `named#<name>#gateway`). `certificates`: the
 * authorities by which clients are judged. Agents and operators may read this partition only with a Query.
 */
export type ClientItemPrefix = 'client#' | 'named#' | 'certificates' | 'revoked#';

export const indexComplete = 'named#';
export const indexedForGood = '9999-12-31T00:00:00.000Z';

/** The index also has the certificates that release 1.0, which keeps no index, issued until this time. */
export interface IndexComplete {
  readonly item: typeof indexComplete;
  /** ISO 8601 */
  readonly until: string;
}

export type ClientItem =
  ClientCertificateRecord | RevocationRecord | ClientDismissal | IndexComplete | CertificateAuthorityRecord;

/**
 * Returns the items of the signer's partition with a prefix.
 * @param from the smallest text after the prefix
 */
export type QueryClientItems = (prefix: ClientItemPrefix, from?: string) => Promise<readonly ClientItem[]>;

/**
 * Returns the input of a Query for the items with a prefix.
 * @param from the smallest text after the prefix
 */
export function clientItemsQuery(table: string, cluster: string, prefix: ClientItemPrefix, from = '') {
  return {
    TableName: table,
    KeyConditionExpression: '#cluster = :cluster AND #item BETWEEN :first AND :last',
    ExpressionAttributeNames: { '#cluster': 'cluster', '#item': 'item' },
    ExpressionAttributeValues: {
      ':cluster': { S: authorityPartition(cluster) },
      ':first': { S: `${prefix}${from}` },
      ':last': { S: `${prefix}~` },
    },
    ConsistentRead: true,
  };
}

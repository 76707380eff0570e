/** Parses the options of `npm run client-certificate`, with the same checks as the signer. */
import {
  clientDaysRefusal,
  clientNameRefusal,
  longestClientDays,
} from '../../../tasks/certificates/decide/clientCertificate.ts';
import { type ClusterLocation, locationOf, locationOptions, locationUsage } from '../operator/clusterLocation.ts';
import { commandLine, refusal, valuesOf } from '../operator/options.ts';

export interface ClientCertificateOptions {
  readonly of: ClusterLocation;
  /** Null if the usage text is requested. */
  readonly name: string | null;
  readonly days: number;
  /** Folder for the files. */
  readonly out: string;
}

const defaultDays = 30;

export const usage = `Usage: ${commandLine('client-certificate')} --name NAME [options]

Creates a key on this machine and requests a certificate for it from the cluster's certificate authority. Clients of etcd need such a
certificate. If etcd authentication is enabled, its name is that of the etcd user (etcdctl user add NAME --no-password).
The audit trail lists every certificate. A certificate cannot be revoked.

  --name NAME       common name: up to 64 letters, digits, dots, dashes and underscores
  --days N          lifetime in days, 1 to ${longestClientDays}   (${defaultDays})
  --out DIR         folder for NAME.key, NAME.crt and ca.crt   (.)
${locationUsage}
  --help            shows this text
`;

/** @throws Fault `InvalidInput`, with the option and the allowed values */
export function parseClientCertificateOptions(args: readonly string[]): ClientCertificateOptions {
  const values = valuesOf(commandLine('client-certificate'), args, {
    ...locationOptions,
    name: { type: 'string' },
    days: { type: 'string' },
    out: { type: 'string' },
  });
  const { name, days = String(defaultDays), out = '.' } = values;
  if (values.help) return { of: locationOf(values), name: null, days: defaultDays, out };
  if (name === undefined) throw refusal('--name is missing; set it to the name of the client');
  const wrongName = clientNameRefusal(name);
  if (wrongName !== null) throw refusal(`--name ${wrongName}`);
  const wrongDays = clientDaysRefusal(/^\d+$/.test(days) ? Number(days) : days);
  if (wrongDays !== null) throw refusal(`--days ${wrongDays}`);
  if (out === '') throw refusal('--out is empty; set it to a folder');
  return { of: locationOf(values), name, days: Number(days), out };
}

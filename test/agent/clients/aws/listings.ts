/** Responses of Route 53 to a listing of record sets. */
import type { RecordSet } from '#etcd/dns/dnsRecords.ts';
import { parseXml } from '../../../../agent/clients/aws/xml.ts';
import { xml } from './wire.ts';

export const fields = (of: Record<string, string>) =>
  Object.entries(of)
    .map(([name, text]) => xml(name, text))
    .join('');
export const set = (Name: string, more = {}) => fields({ Name, Type: 'A', ...more });
export const records = (...values: string[]) => values.map((value) => xml('ResourceRecord/Value', value)).join('');
export const last = { IsTruncated: 'false' };
export const page = (end: Record<string, string>, ...sets: string[]) =>
  parseXml(xml('r', xml('ResourceRecordSets', ...sets.map((one) => xml('ResourceRecordSet', one))), fields(end)));

export const listed = ({ name, type, ttlSeconds, values }: RecordSet) =>
  set(name, { Type: type, TTL: `${ttlSeconds}`, ResourceRecords: records(...values) });

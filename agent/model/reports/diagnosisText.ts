/** The words for a diagnosis. Pure. */
import type { Condition, Diagnosis, HeldConnections } from '../rules/diagnosis.ts';

/** Completes a sentence that begins with "it is". */
export const conditionText: Readonly<Record<Condition, string>> = {
  serving: 'serving',
  slow: 'slow',
  catchingUp: 'catching up',
  cutOff: 'partitioned',
  hung: 'hung',
  damaged: 'damaged',
  unknown: 'in an unknown state',
};

/** Returns whether a diagnosis says more than the health check. */
export function isTelling(diagnosis: Diagnosis | undefined): diagnosis is Diagnosis {
  return diagnosis !== undefined && diagnosis.condition !== 'serving' && diagnosis.condition !== 'unknown';
}

export function describeDiagnosis(name: string, diagnosis: Diagnosis): string {
  const evidence = describeEvidence(diagnosis);
  return `${name} is ${conditionText[diagnosis.condition]}${evidence === null ? '' : `: ${evidence}`}`;
}

const withoutCause: Readonly<Partial<Record<Condition, string>>> = {
  slow: 'etcd works, but answers late, and no cause was measured on the instance',
  catchingUp: 'etcd loads, receives, rewrites or reads its database',
  cutOff: 'the other members commit without it',
  hung: 'etcd makes no progress',
};

function describeConnections(held: HeldConnections | undefined): string {
  const hosts = held?.hosts.map(({ address, count }) => `${count} from ${address}`) ?? [];
  return `its clients hold all connections that etcd accepts, so no new client is served: ${hosts.join(', ')}, of ${held?.count} in all`;
}

function describeEvidence({ condition, cause, measuredMs, isLoaded, connections }: Diagnosis): string | null {
  if (isLoaded)
    return 'its clients overload it, so etcd is always busy and answers late. A restart would only move that load';
  switch (cause) {
    case 'disk':
      return measuredMs === undefined
        ? 'etcd waits for a disk that does not answer'
        : `an fsync on the disk takes up to ${measuredMs} ms`;
    case 'network':
      return `a round trip in the network of the region takes ${measuredMs} ms`;
    case 'fileDescriptors':
      return 'etcd has no free file descriptors';
    case 'connections':
      return describeConnections(connections);
    case 'stopped':
      return 'the process of etcd is stopped';
    default:
      return withoutCause[condition] ?? null;
  }
}

/** Chooses the services for a request: those of the region in its signature, or the global ones. */
import type { Scope } from './request.ts';
import { type Authorize, AwsError, type RawService, type Service } from './service.ts';

export interface RegionOnWire {
  readonly services: readonly Service[];
  readonly rawServices: readonly RawService[];
  /** Checks calls of decoded services; the others check access themselves. Throws AwsError if access is denied. */
  readonly authorize: Authorize;
}

export interface RegionsOnWire {
  /** The global services. They accept signatures for any region, because clients differ in the region they use. */
  readonly global: RegionOnWire;
  /** Returns null if the region is not open. */
  of(region: string): RegionOnWire | null;
  names(): readonly string[];
}

/** @throws AwsError `InvalidSignatureException`, for every service, if the region in the signature is not open */
export function regionFor(regions: RegionsOnWire, scope: Scope): RegionOnWire {
  const { global } = regions;
  if ([...global.services, ...global.rawServices].some(({ name }) => name === scope.service)) return global;
  const region = regions.of(scope.region);
  if (region === null) {
    const known = regions.names().join(', ');
    const message = `Credential should be scoped to a valid region, not '${scope.region}' (the local AWS has ${known}).`;
    throw new AwsError('InvalidSignatureException', message, 403);
  }
  return region;
}

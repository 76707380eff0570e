/** Networks of two regions and the plan to connect or disconnect them. Pure. */

import type { PeeringConnection, RegionNetwork } from '../../aws/networks.ts';

export interface PeeringFacts {
  /** Null if the VPC does not exist. */
  readonly home: RegionNetwork | null;
  readonly other: RegionNetwork | null;
  /** IPv4 blocks of the member subnets, as deployed. */
  readonly homeBlocks: readonly string[];
  readonly otherBlocks: readonly string[];
  /** Connections between the two VPCs. */
  readonly connections: readonly PeeringConnection[];
  /**
   * VPCs that are associated with the hosted zone. Null if there is no such zone, or if the caller does not manage it.
   */
  readonly zoneVpcs: readonly string[] | null;
}

export type PeeringCall =
  | { readonly call: 'requestConnection' | 'associateZone' | 'disassociateZone' }
  | { readonly call: 'acceptConnection'; readonly connection: PeeringConnection }
  | { readonly call: 'deleteConnection'; readonly connection: PeeringConnection }
  | {
      readonly call: 'createRoute' | 'replaceRoute';
      readonly region: string;
      readonly table: string;
      readonly destination: string;
      readonly connection: string;
    }
  | { readonly call: 'deleteRoute'; readonly region: string; readonly table: string; readonly destination: string };

export type PeeringPlan =
  | { readonly refused: string }
  | {
      /** Calls that can be made now, in this order. */
      readonly calls: readonly PeeringCall[];
      /** What AWS must finish before the next plan. Null if the plan is complete. */
      readonly waitsFor: string | null;
    };

/** Statuses of usable connections. AWS lists deleted ones for some time (VPC peering guide: connection lifecycle). */
export const liveStatuses: readonly string[] = ['initiating-request', 'pending-acceptance', 'provisioning', 'active'];

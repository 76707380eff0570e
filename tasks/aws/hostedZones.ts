/** Associations between VPCs and private hosted zones. */
import {
  AssociateVPCWithHostedZoneCommand,
  DisassociateVPCFromHostedZoneCommand,
  GetHostedZoneCommand,
  paginateListHostedZonesByVPC,
  Route53Client,
  type VPCRegion,
} from '@aws-sdk/client-route-53';
import { inOwnRegion } from './clients.ts';

const client = inOwnRegion(() => new Route53Client({}));

/** Returns the ids of the associated VPCs, or null if the zone does not exist. */
export async function vpcsOfZone(Id: string): Promise<readonly string[] | null> {
  try {
    const { VPCs = [] } = await client().send(new GetHostedZoneCommand({ Id }));
    return VPCs.map(({ VPCId = '' }) => VPCId);
  } catch (error) {
    if ((error as Error).name === 'NoSuchHostedZone') return null;
    throw error;
  }
}

export async function associateZone(HostedZoneId: string, region: string, VPCId: string): Promise<void> {
  const VPC = { VPCRegion: region as VPCRegion, VPCId };
  await client().send(new AssociateVPCWithHostedZoneCommand({ HostedZoneId, VPC }));
}

export async function disassociateZone(HostedZoneId: string, region: string, VPCId: string): Promise<void> {
  const VPC = { VPCRegion: region as VPCRegion, VPCId };
  await client().send(new DisassociateVPCFromHostedZoneCommand({ HostedZoneId, VPC }));
}

/** Returns the id of the private zone with this name that is associated with a VPC, or null. */
export async function hostedZoneIn(VPCId: string, region: string, name: string): Promise<string | null> {
  const VPC = { VPCRegion: region as VPCRegion, VPCId };
  for await (const page of paginateListHostedZonesByVPC({ client: client() }, VPC)) {
    const found = page.HostedZoneSummaries?.find(({ Name }) => Name === `${name}.`);
    if (found !== undefined) return found.HostedZoneId ?? null;
  }
  return null;
}

/** The preflight's checks of changes that would harm a running cluster. */
import { isDeepStrictEqual } from 'node:util';
import { isUnderWay } from '#model/record/adoption.ts';
import { whyRevocationIsIgnored } from '#model/security/revocations.ts';
import { hasEverRevoked } from '../aws/authorityRecord.ts';
import { environment } from '../aws/environment.ts';
import { placedInstances } from '../aws/instanceTypes.ts';
import { findSettings, readItem } from '../aws/record.ts';
import { listAddressRefusals } from './decide/addressChange.ts';
import { adoptionChangeRefusal } from './decide/adoptionDeployment.ts';
import { parseFarProperties } from './decide/farPreflights.ts';
import { whyAdoptIsNeeded } from './decide/operationConflicts.ts';
import { placementOf, placementRefusal } from './decide/placementChange.ts';
import { whyStageDiffers } from './decide/stageChange.ts';
import { loweredVolumeRefusal } from './decide/volumeChange.ts';
import { isRegionGivenUp, listOperationConflicts, readOperation } from './operationConflicts.ts';
import { whyRegionsAreRefused } from './regionRefusals.ts';
import type { CustomResourceEvent } from './respond.ts';

type Properties = CustomResourceEvent['ResourceProperties'];
/** Null for each check that has passed. */
export type Refusals = readonly (string | null)[];

export async function refusalsOfUpdate(region: string, event: CustomResourceEvent): Promise<Refusals> {
  const ofStage = await readStageRefusal(event);
  // The other refusals would advise a second stage on how to change a cluster that is not its own.
  if (ofStage !== null) return [ofStage];
  return [
    await whyRegionsAreRefused(event),
    ...(await refusalsOfPlacement(region, event.OldResourceProperties ?? {}, event.ResourceProperties)),
    await whyAdoptionIsDisturbed(event),
    ...(await readAddressRefusals(event)),
    await whyVolumeIsTooSmall(event),
    await whyRevocationsWouldEnd(event),
    ...(await listOperationConflicts(region, event)),
  ];
}

/** The home region also judges the far regions, whose subnets its security group admits. */
async function refusalsOfPlacement(region: string, old: Properties, wanted: Properties): Promise<Refusals> {
  const [before, after] = [placementOf(old), placementOf(wanted)];
  // Without a change, a region that does not answer must not fail the deployment.
  const refusal = isDeepStrictEqual(before, after)
    ? null
    : placementRefusal(before, after, await placedInstances(region, environment('CLUSTER')));
  const refusals = [refusal && `${region}: ${refusal}`];
  const oldFar = parseFarProperties(old);
  for (const [far, properties] of parseFarProperties(wanted)) {
    const previous = oldFar.get(far);
    if (previous !== undefined && !(await isRegionGivenUp(far)))
      refusals.push(...(await refusalsOfPlacement(far, previous, properties)));
  }
  return refusals;
}

async function readStageRefusal(event: CustomResourceEvent): Promise<string | null> {
  const { Stages, Regions } = event.ResourceProperties;
  // Without a change, a far region's deployment must not depend on the table in the home region.
  if (Stages === undefined || (!Regions && Stages === event.OldResourceProperties?.Stages)) return null;
  const recorded = (await findSettings())?.stages;
  return recorded === undefined ? null : whyStageDiffers(recorded, JSON.parse(Stages));
}

/** Only the home region judges the addresses. A cluster that is switched off has them too. */
async function readAddressRefusals(event: CustomResourceEvent): Promise<Refusals> {
  const { OldResourceProperties: old = {}, ResourceProperties: wanted } = event;
  const settings = wanted.Regions && wanted.HostedZoneName ? await readItem('settings') : null;
  if (settings === null) return [];
  const [bootstrap, transport, adoption] = await Promise.all([
    readItem('bootstrap'),
    readItem('transport'),
    readItem('adoption'),
  ]);
  return listAddressRefusals({ old, wanted, settings, bootstrap, transport, adoption });
}

async function whyAdoptionIsDisturbed({
  OldResourceProperties,
  ResourceProperties,
}: CustomResourceEvent): Promise<string | null> {
  const [before, after] = [OldResourceProperties, ResourceProperties].map((one) => JSON.parse(one?.Adoption ?? '{}'));
  const refusal = adoptionChangeRefusal(before, after);
  if (refusal === null || isUnderWay(await readItem('adoption'))) return refusal;
  return after.adopt === undefined ? whyAdoptIsNeeded(await readOperation()) : null;
}

async function whyVolumeIsTooSmall({
  OldResourceProperties,
  ResourceProperties,
}: CustomResourceEvent): Promise<string | null> {
  const wanted = Number(ResourceProperties.DataVolumeGiB);
  const isLowered = wanted < Number(OldResourceProperties?.DataVolumeGiB);
  return isLowered ? loweredVolumeRefusal(wanted, (await readItem('backup'))?.last) : null;
}

/** The preflight cannot ask the members, so their last backup shows their release. */
async function whyRevocationsWouldEnd({
  OldResourceProperties: old,
  ResourceProperties: wanted,
}: CustomResourceEvent): Promise<string | null> {
  if (wanted.SeparateHttpPort !== 'true' || old?.SeparateHttpPort === 'true') return null;
  const version = (await readItem('backup'))?.last?.etcdVersion;
  const reason = version && whyRevocationIsIgnored({ version, transport: 'tls', hasSeparateHttpPort: true });
  if (!reason || !(await hasEverRevoked())) return null;
  return `client certificates are revoked, but ${reason}. Upgrade, make a backup, and deploy again`;
}

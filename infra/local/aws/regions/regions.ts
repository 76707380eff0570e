/**
 * The regions of the local AWS. The home region uses the data folder itself; every other region has its own
 * subfolder. Each has its own /24 network. A region opens on first use, and from then on together with the local AWS.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '#model/reports/faults.ts';
import type { Ec2Options } from '../ec2/index.ts';
import { oldImage } from '../predecessor/appliance.ts';
import { documents } from '../wire/documents.ts';
import type { LocalContext } from '../wire/service.ts';
import { openDatabase } from './folder.ts';
import { type Listening, startEndpoint, startRegionDns } from './listening.ts';
import { chooseNetwork, holdNetwork } from './network.ts';
import {
  closeRegional,
  openRegional,
  type Regional,
  type RegionalServices,
  startRegional,
  stopRegional,
} from './regional.ts';
import { createShared, type SharedServices } from './shared.ts';

export type Services = SharedServices & RegionalServices & Listening;

export interface LocalInstance {
  readonly instanceId: string;
  readonly address: string;
  readonly zone: string;
  readonly state: string;
  readonly stateReason?: string;
}

export interface LocalRegion {
  /** `eu-west-1` */
  readonly name: string;
  readonly context: LocalContext;
  /** The services of the region, and those that all regions share. */
  readonly services: Services;
  /** Returns the instances with an agent that are not terminated, oldest first. */
  instances(): Promise<readonly LocalInstance[]>;
}

export interface Regions {
  readonly first: LocalRegion;
  /** Ordered by when they were first opened. */
  all(): readonly LocalRegion[];
  /** @throws Fault `InvalidInput` for an invalid region name */
  open(name: string): Promise<LocalRegion>;
  /** Stops all processes and keeps their data. */
  close(): Promise<void>;
}

export interface RegionsOptions {
  /** Restarts what was running when the region was closed. */
  readonly resume: boolean;
  readonly beforeBoot?: Ec2Options['beforeBoot'];
  readonly links?: boolean | undefined;
}

interface Opened extends Regional {
  readonly context: LocalContext;
  readonly dns: Listening['dns'];
  close(): Promise<void>;
}

/** @param context of the home region */
export async function openRegions(
  context: LocalContext,
  { resume, beforeBoot, links }: RegionsOptions,
): Promise<Regions> {
  const remembered = documents<{ readonly name: string }>(context.database, 'aws_regions');
  const opened = new Map<string, Opened>();
  const views = new Map<string, LocalRegion>();
  const opening = new Map<string, Promise<LocalRegion>>();
  let closing = false;
  const shared: SharedServices = createShared(context, links);

  async function openIn(place: Place): Promise<Opened> {
    const closings = [place.close];
    const close = async () => {
      for (const closing of closings.splice(0).reverse()) await closing();
    };
    try {
      const regional = await openRegional(place.context, shared, beforeBoot);
      closings.push(() => closeRegional(regional.services));
      const dns = await startRegionDns(place.context, shared, regional);
      closings.push(dns.close);
      const region = { ...regional, context: place.context, dns, close };
      opened.set(place.context.region, region);
      return region;
    } catch (error) {
      await close();
      throw error;
    }
  }

  const openAnother = async (name: string) => openIn(await placeOf(name, context));
  const closeAll = () => Promise.all([...opened.values()].map((region) => region.close()));

  let wire: Listening['wire'];
  try {
    await openIn({ context, close: async () => undefined });
    for (const { name } of remembered.all()) await openAnother(name);
    wire = await startEndpoint(context, shared, opened);
  } catch (error) {
    await closeAll();
    throw error;
  }

  function view({ context, services, dns }: Opened): LocalRegion {
    const region = { ...shared, ...services, dns, wire };
    const shown: LocalRegion = {
      name: context.region,
      context,
      services: region,
      instances: async () =>
        services.ec2
          .instances()
          .filter(({ state, imageId }) => state !== 'terminated' && imageId !== oldImage)
          .map(({ instanceId, address, zone, state, stateReason }) => ({
            instanceId,
            address,
            zone,
            state,
            ...(stateReason && { stateReason }),
          })),
    };
    views.set(shown.name, shown);
    return shown;
  }

  async function openNow(name: string): Promise<LocalRegion> {
    if (closing) throw new Error('the local AWS is closed');
    if (!/^[a-z]{2}(-[a-z]+)+-\d$/.test(name))
      throw new Fault('InvalidInput', `'${name}' is not a region name such as ${context.region}`);
    const region = await openAnother(name);
    remembered.put(name, { name });
    if (resume) await startRegional(region.services);
    context.log(`${name}: opened in ${region.context.network}.0/24`);
    return view(region);
  }

  async function close(): Promise<void> {
    closing = true;
    await Promise.allSettled(opening.values());
    await Promise.all([...opened.values()].map(({ services }) => stopRegional(services)));
    await shared.links.stop();
    await wire.close();
    await closeAll();
  }

  for (const region of opened.values()) view(region);
  try {
    if (resume) await Promise.all([...opened.values()].map(({ services }) => startRegional(services)));
  } catch (error) {
    await close();
    throw error;
  }
  return {
    first: views.get(context.region) as LocalRegion,
    all: () => [...views.values()],
    open(name) {
      const known = views.get(name);
      if (known !== undefined) return Promise.resolve(known);
      return opening.getOrInsertComputed(name, () => openNow(name).finally(() => opening.delete(name)));
    },
    close,
  };
}

interface Place {
  readonly context: LocalContext;
  close(): Promise<void>;
}

/** Opens the folder, database and network of a region other than the home region. */
async function placeOf(region: string, home: LocalContext): Promise<Place> {
  const folder = join(home.folder, 'regions', region);
  mkdirSync(folder, { recursive: true });
  const database = openDatabase(join(folder, 'region.sqlite'));
  try {
    const network = await chooseNetwork(database, folder);
    const releaseNetwork = await holdNetwork(network);
    const log = (line: string) => home.log(`${region}: ${line}`);
    return {
      context: { ...home, folder, database, region, network, log },
      async close() {
        await releaseNetwork();
        database.close();
      },
    };
  } catch (error) {
    database.close();
    throw error;
  }
}

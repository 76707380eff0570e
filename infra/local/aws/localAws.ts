/**
 * The local AWS: deploys the app on one machine, with AWS's APIs on a loopback address in front of real processes. The
 * data folder contains its whole state, so that it resumes after it was closed.
 */
import { EventEmitter } from 'node:events';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '#model/reports/faults.ts';
import type { AwsLinks, Links } from '../links/index.ts';
import type { Ec2Options } from './ec2/index.ts';
import { account, homeRegion } from './place.ts';
import { createDeployment, type DeployOptions, type Outputs } from './regions/deployment.ts';
import { openFolder } from './regions/folder.ts';
import { chooseNetwork, endpointPort } from './regions/network.ts';
import { publishRelease } from './regions/publish.ts';
import { type LocalInstance, type LocalRegion, openRegions, type Regions, type Services } from './regions/regions.ts';
import { type SlowTimes, slowTimes } from './slowTimes.ts';
import { createChecks } from './strict/checks.ts';
import type { Credentials } from './wire/callers.ts';
import type { LocalContext } from './wire/service.ts';

export type { LocalInstance, LocalRegion } from './regions/regions.ts';

export interface LocalAwsOptions {
  readonly folder: string;
  /** False: opens without starting the existing instances; `close` then stops their leftover processes. */
  readonly resume?: boolean;
  /** As in `LocalContext`. The environment variable `LOCAL_AWS_DNS_DELAY_MS` overrides it. */
  readonly dnsDelayMs?: number;
  /** As in `LocalContext`. The environment variable `LOCAL_AWS_SLOW` overrides it with AWS's own times. */
  readonly slow?: SlowTimes | undefined;
  /** As in `LocalContext`. */
  readonly memoryMiB?: number | undefined;
  /** As in `LocalContext`. */
  readonly instanceNode?: string | undefined;
  /** If it throws, the instance does not boot. Simulates a broken image. */
  readonly beforeBoot?: Ec2Options['beforeBoot'];
  /**
   * Puts proxies in front of the members of a single region too, so that they can be cut off from each other. An instance
   * that was started without links gets them when its etcd restarts. Cuts from AWS are always possible.
   */
  readonly links?: boolean;
}

export interface LocalAws extends AsyncDisposable {
  /** `http://127.A.B.1:4566`, for all regions. */
  readonly endpoint: string;
  /** The operator's credentials. */
  readonly credentials: Credentials;
  /** Context of the home region. */
  readonly context: LocalContext;
  /** Services of the home region. */
  readonly services: Services;
  /** Delays and cuts between regions, zones, instances and AWS. */
  readonly links: Links & Pick<AwsLinks, 'isCut' | 'isAway'>;
  /** Outputs of the stacks in the home region, from their last deployments. */
  readonly outputs: Outputs;
  /** Outputs by stack name. */
  readonly stackOutputs: Readonly<Record<string, Outputs>>;
  /** Deploys the stacks of the assembly and returns `outputs`. Throws an error with the resource that failed. */
  deploy(assembly: string, options?: DeployOptions): Promise<Outputs>;
  /**
   * Deletes a stack and its resources, except those with a retention policy.
   * @throws Error if the stack is protected, before anything is deleted
   * @throws Error with the resources that could not be deleted. The stack keeps them and what they need, and can only
   * be deleted again.
   */
  destroyStack(name: string): Promise<void>;
  /**
   * Implements UpdateTerminationProtection. The next deployment restores the value of the assembly.
   * @throws Error if there is no such stack
   */
  protectStack(name: string, terminationProtection: boolean): void;
  publishRelease(bucket: string, version: string, path: string, sha256: string): Promise<void>;
  /** Returns the instances of the home region that are not terminated, oldest first. */
  instances(): Promise<readonly LocalInstance[]>;
  /**
   * Opens a region if necessary. From then on it opens together with the local AWS.
   * @throws Fault `InvalidInput` for an invalid region name
   */
  region(name: string): Promise<LocalRegion>;
  /** Returns the open regions, in the order in which they were first opened. */
  regions(): readonly LocalRegion[];
  /** Stops all processes and keeps the data. */
  close(): Promise<void>;
}

/** @throws Fault `InvalidInput` if another process uses the folder */
export async function openLocalAws({ folder, resume = true, ...options }: LocalAwsOptions): Promise<LocalAws> {
  const opened = openFolder(folder);
  let closed = false;
  const close = () => {
    closed = true;
    opened.close();
  };
  try {
    const network = await chooseNetwork(opened.database, folder);
    const { LOCAL_AWS_VIOLATIONS: violations, LOCAL_AWS_SMALL_PAGES: smallPages } = process.env;
    const context: LocalContext = {
      folder,
      database: opened.database,
      region: homeRegion,
      account,
      network,
      endpoint: `http://${network}.1:${endpointPort}`,
      log(line) {
        // A request that was interrupted by `close` may end later, when the folder has been deleted.
        if (!closed) appendFileSync(join(folder, 'aws.log'), `${new Date().toISOString()} ${line}\n`);
      },
      events: new EventEmitter({ captureRejections: false }).setMaxListeners(0),
      ...(violations && { checks: createChecks(violations) }),
      smallPages: Boolean(smallPages),
      dnsDelayMs: dnsDelayIn(process.env.LOCAL_AWS_DNS_DELAY_MS) ?? options.dnsDelayMs ?? 0,
      slow: process.env.LOCAL_AWS_SLOW ? slowTimes : options.slow,
      memoryMiB: options.memoryMiB,
      instanceNode: options.instanceNode,
    };
    return localAwsOf(await openRegions(context, { resume, ...options }), close);
  } catch (error) {
    close();
    throw error;
  }
}

function dnsDelayIn(text: string | undefined): number | null {
  if (!text) return null;
  if (/^\d+$/.test(text.trim())) return Number(text);
  throw new Fault('InvalidInput', `LOCAL_AWS_DNS_DELAY_MS is ${text}; allowed: a whole number of milliseconds`);
}

function localAwsOf(regions: Regions, closeFolder: () => void): LocalAws {
  const { context, services, instances } = regions.first;
  const deployment = createDeployment(regions);
  let closing: Promise<void> | undefined;
  return {
    endpoint: context.endpoint,
    credentials: services.operator,
    context,
    services,
    links: services.links,
    get outputs() {
      return deployment.outputs;
    },
    get stackOutputs() {
      return deployment.stacks;
    },
    async deploy(assembly, options = {}) {
      await deployment.deploy(assembly, options);
      return deployment.outputs;
    },
    destroyStack: deployment.destroy,
    protectStack: deployment.protect,
    publishRelease: (bucket, version, path, sha256) => publishRelease(services.s3.store, bucket, version, path, sha256),
    instances,
    region: deployment.openRegion,
    regions: regions.all,
    close() {
      closing ??= regions.close().finally(closeFolder);
      return closing;
    },
    [Symbol.asyncDispose]() {
      return this.close();
    },
  };
}

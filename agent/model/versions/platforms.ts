/** When the platforms below etcd and the tasks stop getting patches. Pure. */

export interface Platform {
  readonly name: string;
  /** The last day with patches, YYYY-MM-DD. */
  readonly endsOn: string;
  /** What else happens then. */
  readonly consequence?: string;
  /** What the operator does, if an update of the appliance is not enough or not possible. */
  readonly remedy: string;
  readonly source: string;
}

export const defaultLambdaRuntime = 'nodejs26.x';
/** The major release of Node that the user data prefers: the newest that Amazon Linux 2023 offers. */
export const preferredNode = 24;

const newInstances = 'Update the appliance, and replace the instances';
const lambdaRuntimes = 'https://docs.aws.amazon.com/lambda/latest/dg/lambda-runtimes.html';
const nodeSchedule = 'https://github.com/nodejs/Release#release-schedule';

/** By the runtime of a function, `node` and the major release on an instance, or `linux`. */
export const platforms: Readonly<Record<string, Platform>> = {
  'nodejs24.x': {
    name: 'the Lambda runtime nodejs24.x',
    endsOn: '2028-04-30',
    consequence: 'Lambda plans to refuse new functions from 2028-06-01, and their updates from 2028-07-01',
    remedy: 'Remove the setting lambdaRuntime, and deploy',
    source: lambdaRuntimes,
  },
  'nodejs26.x': {
    name: 'the Lambda runtime nodejs26.x',
    endsOn: '2029-04-30',
    consequence: 'Lambda plans to refuse new functions from 2029-06-01, and their updates from 2029-07-01',
    remedy: 'Update the appliance, or set lambdaRuntime to a later runtime',
    source: lambdaRuntimes,
  },
  node22: {
    name: 'Node 22 on the instances',
    endsOn: '2027-04-30',
    remedy: 'Replace the instances, with an image that has or offers Node 24',
    source: nodeSchedule,
  },
  node24: { name: 'Node 24 on the instances', endsOn: '2028-04-30', remedy: newInstances, source: nodeSchedule },
  linux: {
    name: 'Amazon Linux 2023',
    endsOn: '2029-06-30',
    remedy: newInstances,
    source: 'https://docs.aws.amazon.com/linux/al2023/ug/release-cadence.html',
  },
};

export interface PlatformsInUse {
  readonly lambdaRuntime: string;
  /** The major releases on the instances. */
  readonly nodes: readonly number[];
}

export interface PlatformEnd {
  /** Its key in `platforms`. */
  readonly id: string;
  readonly text: string;
  readonly hasEnded: boolean;
}

const noticeMonths = 6;

/** Returns the platforms whose end is at most six months away, or past. One that this release does not know has none. */
export function listPlatformEnds({ lambdaRuntime, nodes }: PlatformsInUse, nowMs: number): readonly PlatformEnd[] {
  const today = new Date(nowMs).toISOString().slice(0, 10);
  return [...new Set([lambdaRuntime, ...nodes.map((major) => `node${major}`), 'linux'])].flatMap((id) => {
    const platform = platforms[id];
    if (platform === undefined) return [];
    const { name, endsOn, consequence, remedy } = platform;
    const noticeFrom = new Date(endsOn);
    noticeFrom.setUTCMonth(noticeFrom.getUTCMonth() - noticeMonths);
    if (nowMs < noticeFrom.getTime()) return [];
    const hasEnded = today > endsOn;
    const end = `the support of ${name} ${hasEnded ? 'ended' : 'ends'} on ${endsOn}`;
    return { id, hasEnded, text: [end, consequence ?? [], remedy].flat().join('. ') };
  });
}

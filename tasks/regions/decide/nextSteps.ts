/** Lists what is left to the operator after a region change, so that stacks and settings match the cluster. Pure. */
import { type ListedRegion, listStacksOfRegion, type PlacedStack } from '../../cluster/decide/regionStacks.ts';
import type { Layout } from '../tasks.ts';
import { listInWords } from './summaries.ts';

export interface EndedChange {
  readonly cluster: string;
  /** The region that was added, left or given up. */
  readonly second: string;
  readonly layout: Layout;
  /** As deployed, the home region first. */
  readonly regions: readonly ListedRegion[];
}

export function listNextSteps(change: EndedChange): readonly string[] {
  const { cluster, second, layout, regions } = change;
  if (layout.some(({ region, members }) => region === second && members > 0))
    return [describeNewSettings(layout, regions)];
  const stacks = listInWords(listStacksOfRegion(cluster, regions, second).map(({ name }) => name));
  return [
    `delete the stacks ${stacks} in this order, while the settings still contain ${second}: disable termination protection, then run npx cdk destroy --exclusively (docs/regions.md#leave-a-region)`,
    `then ${describeSettingsWithoutSecond(change)}`,
  ];
}

/** The CDK cannot delete stacks that the settings no longer contain. */
export function listStepsAfterGivingUp(change: EndedChange, copyRegion?: string): readonly string[] {
  const { cluster, second, regions } = change;
  const deletions = listStacksOfRegion(cluster, regions, second).map(
    (stack, index) =>
      `${index === 0 ? `once ${second} answers,` : 'then'} delete the stack ${stack.name}: ${formatDeletion(stack)}`,
  );
  const ofCopy =
    copyRegion === second
      ? [`set etcd-appliance.copyRegion to another region, because each deployment begins with the stack in ${second}`]
      : [];
  return [
    ...ofCopy,
    `${describeSettingsWithoutSecond(change)}. That closes the security groups to ${second}`,
    ...deletions,
  ];
}

function formatDeletion({ name, region }: PlacedStack): string {
  return [
    'update-termination-protection --no-enable-termination-protection',
    'delete-stack',
    'wait stack-delete-complete',
  ]
    .map((command) => `aws cloudformation ${command} --region ${region} --stack-name ${name}`)
    .join(' && ');
}

function describeSettingsWithoutSecond({ second, layout, regions }: EndedChange): string {
  const kept = layout.filter(({ region }) => region !== second);
  if (kept.length > 1) return describeNewSettings(kept, regions);
  return `remove etcd-appliance.regions from the settings, set etcd-appliance.members to ${kept[0]?.members}, move other fields of the home region such as vpcId beside it, and deploy`;
}

/** A region's place in the list decides its default address range and the names of its stacks, so none is dropped. */
function describeNewSettings(kept: Layout, regions: readonly ListedRegion[]): string {
  const entries = regions.map(({ region }) => kept.find((one) => one.region === region) ?? { region, retired: true });
  // Only the settings have the names of those regions.
  const retired = regions.some(({ entry }, index) => entry !== index) ? ', and each retired entry in its place' : '';
  return `set etcd-appliance.regions to ${JSON.stringify(entries)}, and deploy. Keep the other fields of each region that is not retired, such as vpcId${retired}`;
}

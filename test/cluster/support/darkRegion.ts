/** Takes a region away: its links, its instances' way to AWS, and its APIs, also for the operator. */

import { allOfAws } from '../../../infra/local/links/places.ts';
import type { TestCluster } from './cluster.ts';

export const regionalServices: readonly string[] = [
  'autoscaling',
  'cloudformation',
  'ec2',
  'logs',
  'monitoring',
  'ssm',
];
const dayMs = 86_400_000;

/** Returns the function that brings the region back. Its instances keep running meanwhile. */
export async function darkenRegion(
  { localAws }: TestCluster,
  region: string,
  apis: 'fail' | 'hang',
  silentServices = regionalServices,
): Promise<() => Promise<void>> {
  const { links, services } = localAws;
  async function setCuts(cut: boolean): Promise<void> {
    await links.set({ from: region, to: allOfAws, cut });
    for (const other of links.regions().filter((one) => one !== region)) {
      await links.set({ from: region, to: other, cut });
      await links.set({ from: other, to: region, cut });
    }
  }
  const effect = apis === 'fail' ? ({ kind: 'drop' } as const) : ({ kind: 'delay', delayMs: dayMs } as const);
  const rules = silentServices.map((service) => services.disturbances.add({ service, region, ...effect }));
  await setCuts(true);
  return async () => {
    for (const rule of rules) rule.remove();
    await setCuts(false);
  };
}

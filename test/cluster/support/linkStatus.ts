/** What `status` says about the links of a running cluster. */
import { expect } from '@jest/globals';
import { problemsOf } from '../../../infra/cli/status/problems/findProblems.ts';
import { warningsOf } from '../../../infra/cli/status/warnings/findWarnings.ts';
import { type BrokenLink, listBrokenLinks } from '../../../tasks/cluster/decide/brokenLinks.ts';
import { type TestCluster, within } from './cluster.ts';
import { readStatusHere } from './console.ts';

export async function readBrokenLinks(cluster: TestCluster): Promise<readonly BrokenLink[]> {
  return listBrokenLinks((await readStatusHere(cluster)).group.instances);
}

/**
 * Waits until `status` names exactly these directions, and has exactly these problems.
 * @param directions pairs of instance ids
 */
export async function awaitLinkStatus(
  cluster: TestCluster,
  directions: readonly (readonly [from: string, to: string])[],
  headings: readonly string[] = [],
): Promise<void> {
  await within(90_000, 'the links in the status', async () => {
    const facts = await readStatusHere(cluster);
    const problems = problemsOf(facts);
    const broken = listBrokenLinks(facts.group.instances).map(({ from, to }) => [from, to]);
    expect([broken.sort(), problems]).toEqual([
      directions.toSorted(),
      headings.map((heading) => ({ heading, text: expect.any(String) })),
    ]);
    const texts = [...problems, ...warningsOf(facts)].map(({ text }) => text).filter((text) => text.includes('2380'));
    for (const end of directions.flat()) expect(texts.join()).toContain(end);
    return true;
  });
}

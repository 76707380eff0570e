/** Formats links for the terminal. Pure. */
import { table } from '../../cli/shared/text.ts';
import type { LinksView } from '../page/views.ts';
import { isOutage, listAwayRegions } from './places.ts';

export function linksText({ regions, links }: LinksView): string {
  if (links.length === 0) return "No link is cut. 'npm run links -- --help' shows how to cut one.\n";
  const away = listAwayRegions(links);
  const rows = links
    .filter((link) => !isOutage(link))
    .map(({ from, to, delayMs, jitterMs, cut }) => {
      const pace = [`${delayMs} ms`, jitterMs === 0 ? '' : `up to ${jitterMs} ms more`];
      const isCut = cut || away.includes(from) || away.includes(to);
      return [`${from} -> ${to}`, ...(regions.length > 1 ? pace : []), isCut ? 'cut' : ''];
    });
  const outages = away.map(
    (region) =>
      `${region} has a simulated outage, including its APIs. To end it: npm run links -- --bring-back ${region}`,
  );
  return `${[...table(rows), ...outages].join('\n')}\n`;
}

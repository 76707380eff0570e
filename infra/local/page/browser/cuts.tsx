/** The links that were cut, and those that the agents report as broken. Both directions of a link share a row. */

import { isAws, isOutage, peers } from '../../links/places.ts';
import type { LinksView, MembersView } from '../views.ts';
import { type Ends, setLinks } from './api.ts';
import { Button } from './button.tsx';
import { Sentence } from './text.tsx';

interface Props {
  readonly view: MembersView;
  readonly links: LinksView;
  readonly mayChange: boolean;
}

export function Cuts({ view, links: { links }, mayChange }: Props) {
  const cuts = joinDirections(links.filter((link) => link.cut && !isOutage(link)));
  // A cut explains what the agents report, and has the button.
  const broken = links.some(({ cut }) => cut) ? [] : joinDirections(view.upkeep.brokenLinks ?? []);
  return (
    <ul class="cuts" aria-label="Broken links">
      {cuts.map((ways) => (
        <li key={describe(ways)}>
          <p>
            <strong>Simulated cut:</strong> <Sentence text={describe(ways)} />
          </p>
          {mayChange && (
            <Button kind="small" act={() => setLinks(ways, { cut: false })}>
              Reconnect
            </Button>
          )}
        </li>
      ))}
      {broken.map((ways) => (
        <li key={describe(ways)}>
          <p>
            <strong>Broken:</strong> <Sentence text={describe(ways)} />
          </p>
        </li>
      ))}
    </ul>
  );
}

function joinDirections(links: readonly Ends[]): readonly (readonly Ends[])[] {
  return [...Map.groupBy(links, ({ from, to }) => [from, to].sort().join()).values()];
}

function describe([first, back]: readonly Ends[]): string {
  const [from = '', to = ''] = [first?.from, first?.to].map((end) => (end === peers ? 'all other members' : end));
  return `${from} ${back !== undefined || isAws(from) || isAws(to) ? '↔' : '→'} ${to}`;
}

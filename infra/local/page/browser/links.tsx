/** The link between two regions: its line in the picture, and the dialog that delays or cuts it. */

import { useState } from 'preact/hooks';
import { regionOfZone } from '#model/rules/regions.ts';
import { listAwayRegions } from '../../links/places.ts';
import type { LinksView, MembersView } from '../views.ts';
import { setLinks } from './api.ts';
import { Button } from './button.tsx';
import { Dialog } from './dialog.tsx';

type Link = LinksView['links'][number];

interface Props {
  readonly ends: readonly [string, string];
  readonly view: MembersView;
  readonly links: LinksView;
  readonly mayChange: boolean;
}

export function RegionLink({ ends, view, links: { regions, links }, mayChange }: Props) {
  const [isOpen, setOpen] = useState(false);
  const joins = (from: string | null, to: string | null) =>
    from !== to && [from, to].every((end) => ends.includes(end ?? ''));
  const regionOf = (id: string) => regionOfZone(view.members.find(({ instanceId }) => instanceId === id)?.zone ?? '');
  const ways = links.filter(({ from, to }) => joins(from, to));
  const isCut = ways.some(({ cut }) => cut);
  const failure = [
    listAwayRegions(links).some((away) => ends.includes(away)) && 'down',
    isCut && 'cut',
    view.upkeep.brokenLinks?.some(({ from, to }) => joins(regionOf(from), regionOf(to))) && 'broken',
  ].find(Boolean);
  const text = failure ? `✕ ${failure}` : `${ways.reduce((sum, { delayMs }) => sum + delayMs, 0)} ms`;
  const title = `Link between ${ends.join(' and ')}`;
  const close = (): void => setOpen(false);
  return (
    <div
      class={`link of-${ends
        .map((end) => regions.indexOf(end))
        .sort()
        .join('-')}${failure ? ' broken' : ''}`}
    >
      <Button kind="small" label={`${text}: ${title}`} act={() => setOpen(true)}>
        {text}
      </Button>
      {isOpen && (
        <Dialog title={title} close={close}>
          <p class="quiet">
            Delays and cuts are simulated. The picture shows the round trip, which is the sum of both delays.
          </p>
          {ways.map((link) => (
            <Direction key={link.from} link={link} mayChange={mayChange} />
          ))}
          {mayChange && (
            <div class="buttons end">
              <Button kind={isCut ? '' : 'danger'} act={() => setLinks(ways, { cut: !isCut }).then(close)}>
                {isCut ? 'Reconnect both directions' : 'Cut both directions'}
              </Button>
            </div>
          )}
        </Dialog>
      )}
    </div>
  );
}

function Direction({ link, mayChange }: { link: Link; mayChange: boolean }) {
  return (
    <fieldset disabled={!mayChange}>
      <legend>
        {link.from} to {link.to} {link.cut && <strong class="fault">✕ cut</strong>}
      </legend>
      <div class="fields">
        <Milliseconds link={link} field="delayMs" label="Delay" />
        <Milliseconds link={link} field="jitterMs" label="Jitter" />
        {mayChange && (
          <Button act={() => setLinks([link], { cut: !link.cut })}>{link.cut ? 'Reconnect' : 'Cut'}</Button>
        )}
      </div>
    </fieldset>
  );
}

/** Keeps the operator's input while the server pushes new values. */
function Milliseconds({ link, field, label }: { link: Link; field: 'delayMs' | 'jitterMs'; label: string }) {
  const [typed, setTyped] = useState<string | null>(null);
  const [fault, setFault] = useState('');
  function change({ valueAsNumber }: HTMLInputElement): void {
    setTyped(null);
    setFault(Number.isNaN(valueAsNumber) ? `${label} is empty; enter a number of milliseconds, or 0` : '');
    if (!Number.isNaN(valueAsNumber))
      setLinks([link], { [field]: valueAsNumber }).catch((error: Error) => setFault(`${label} ${error.message}`));
  }
  return (
    <label>
      {label} (ms)
      <input
        type="number"
        min="0"
        step="any"
        value={typed ?? link[field]}
        onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        onChange={({ currentTarget }) => change(currentTarget)}
      />
      <span class="fault" role="alert">
        {fault}
      </span>
    </label>
  );
}

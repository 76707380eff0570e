/** The top bar, with the verdict of `status` in one line. */

import type { ComponentChildren } from 'preact';
import type { ClusterHealth, MembersView, StateStatus } from '../views.ts';

interface Props {
  /** Null until the first response. */
  readonly view: MembersView | null;
  readonly connected: boolean;
  /** The buttons. */
  readonly children: ComponentChildren;
}

const looks: Readonly<Record<ClusterHealth['verdict'], readonly [StateStatus, string]>> = {
  healthy: ['succeeded', '✓'],
  changing: ['running', '●'],
  starting: ['running', '●'],
  degraded: ['caught', '▲'],
  down: ['failed', '✕'],
  unknown: ['aborted', '?'],
};

const loading: ClusterHealth = { verdict: 'unknown', word: 'Loading', summary: 'the page reads the status.' };
const disconnected: ClusterHealth = {
  verdict: 'unknown',
  word: 'Connection lost',
  summary: 'the page shows the last known state, and reconnects.',
};

export function Header({ view, connected, children }: Props) {
  const { verdict, word, summary } = connected ? (view?.health ?? loading) : disconnected;
  const [status, sign] = looks[verdict];
  return (
    <header>
      <h1>
        <small>etcd-appliance</small> {view?.cluster ?? '…'}
      </h1>
      <p class={`verdict ${status}`} role="status" aria-label="Cluster health">
        <strong>
          <span aria-hidden="true">{sign}</span> {word}:
        </strong>{' '}
        {summary}
      </p>
      <div class="buttons">{children}</div>
    </header>
  );
}

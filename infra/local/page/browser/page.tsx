/** The page: the cluster's health, its members, its executions, and the steps of one execution. */

import { useEffect, useRef, useState } from 'preact/hooks';
import type { WayOut } from '../../../../tasks/shared/decide/wayOut.ts';
import type { ExecutionSummary, LinksView, MembersView, StateMachineView } from '../views.ts';
import { Alarms } from './alarms.tsx';
import { getJson, watch } from './api.ts';
import { Execution, NoExecution } from './execution.tsx';
import { Executions } from './executions.tsx';
import { Header } from './header.tsx';
import { Links } from './links.tsx';
import { useLoaded } from './loaded.ts';
import { Members } from './members.tsx';
import { useSelection } from './selection.ts';
import { chooseShown } from './shown.ts';
import { StartForm } from './start.tsx';
import { useMayChange } from './token.ts';
import { WaysOut } from './waysOut.tsx';

/** Polling interval during the deployment: no event announces the first state machine. */
const emptyPollMs = 2000;

export function Page() {
  const { version, refresh, members, links, connected } = useServer();
  const [selection, select] = useSelection();
  const mayChange = useMayChange();
  const [choice, setChoice] = useState<{ way: WayOut } | null>(null);
  const machines = useLoaded('/api/state-machines', version, getJson<{ stateMachines: StateMachineView[] }>);
  const executions = useLoaded('/api/executions', version, getJson<{ executions: ExecutionSummary[] }>);
  const list = executions.value?.executions ?? [];
  const known = machines.value?.stateMachines ?? [];
  const hasRegions = (links?.regions.length ?? 1) > 1;
  const held = members?.upkeep.lock?.held ?? null;
  const shown = selection.execution ?? chooseShown(list, held?.holder);
  const running = held?.status === 'RUNNING' ? held.holder : null;
  // It replaces its dry run, or an older execution, unless the operator is reading the details of a state.
  useNewOperation(members?.upkeep.lock ? running : undefined, () => {
    if (selection.state === null) select({ execution: null, state: null });
  });

  useEffect(() => {
    if (list.length > 0) return;
    const timer = setInterval(refresh, emptyPollMs);
    return () => clearInterval(timer);
  }, [list.length, refresh]);

  return (
    <>
      <Header
        view={members}
        executions={executions.value === null || (connected && executions.error !== null) ? null : list}
        connected={connected}
        hasRegions={hasRegions}
      >
        <WaysOut upkeep={members?.upkeep} choose={mayChange ? (way) => setChoice({ way }) : null} />
      </Header>
      <main>
        <div class="columns">
          <div class="side">
            <Alarms alarms={members?.upkeep.alarms ?? []} />
            <Executions list={executions.value?.executions ?? null} error={executions.error} shown={shown} />
            {mayChange ? (
              <StartForm machines={known} choice={choice} started={(execution) => select({ execution, state: null })} />
            ) : (
              <ReadOnlyNotice />
            )}
          </div>
          {shown === null ? (
            <NoExecution isKnown={executions.value !== null} />
          ) : (
            <Execution
              arn={shown}
              version={version}
              mayChange={mayChange}
              held={held}
              state={selection.state}
              select={(state, of) => select({ execution: state === null ? selection.execution : of, state })}
            />
          )}
        </div>
        <Members members={members?.members ?? null} upkeep={members?.upkeep ?? null} hasRegions={hasRegions} />
        {links !== null && <Links view={links} members={members?.members ?? []} mayChange={mayChange} />}
      </main>
      <footer>
        JSON API: <a href="/api">/api</a>
      </footer>
    </>
  );
}

/**
 * Calls `leave` when an operation begins to run while the page is open.
 * @param running ARN of the holder of the lock; null if none runs, and undefined if that is unknown
 */
function useNewOperation(running: string | null | undefined, leave: () => void): void {
  const known = useRef(running);
  useEffect(() => {
    if (running === undefined) return;
    if (running !== null && known.current !== undefined && known.current !== running) leave();
    known.current = running;
  });
}

/** Shown instead of the form. */
function ReadOnlyNotice() {
  return (
    <section class="start" aria-labelledby="start">
      <h2 id="start">Start an execution</h2>
      <p class="quiet">
        This page is read-only. To make changes, open the URL that the cluster printed at its start. It is also in
        endpoints.json.
      </p>
    </section>
  );
}

/** Subscribes to the server. `version` increases with every change; `refresh` increases it without one. */
function useServer() {
  const [version, setVersion] = useState(0);
  const [members, setMembers] = useState<MembersView | null>(null);
  const [links, setLinks] = useState<LinksView | null>(null);
  const [connected, setConnected] = useState(true);
  const [refresh] = useState(() => () => setVersion((before) => before + 1));
  useEffect(
    () => watch({ changed: refresh, members: setMembers, links: setLinks, connected: setConnected }),
    [refresh],
  );
  // The executions leave and return with the home region.
  useEffect(refresh, [members?.upkeep.awayHome]);
  return { version, refresh, members, links, connected };
}

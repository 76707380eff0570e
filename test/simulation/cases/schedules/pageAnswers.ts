/** Reads the four answers of the local page while a schedule runs, and compares them with `status` and the model of etcd. */
import { setTimeout as sleep } from 'node:timers/promises';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { membersView } from '../../../../infra/local/page/api.ts';
import { sayWhatRuns, sayWhatToDo } from '../../../../infra/local/page/browser/answers.ts';
import { sayWhichMember } from '../../../../infra/local/page/browser/changedMember.ts';
import { executions } from '../../../../infra/local/page/executions.ts';
import { sourceOfLocalAws } from '../../../../infra/local/page/sourceOfLocalAws.ts';
import { shortName } from '../../../../infra/local/page/titles.ts';
import type { ExecutionSummary, MembersView } from '../../../../infra/local/page/views.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { diskOf, hostsOf, type Scene, serves } from './scene.ts';

/** As the page. */
const pollMs = 2_000;
/** The page reads its facts one after the other, and an agent needs a few seconds to notice a change. */
const toleratedPolls = 3;

/** `status` starts a process on each member, so it is read only this often while it agrees with the page. */
const pollsPerStatus = 5;

export async function watchPage(scene: Scene, hasFaults: boolean): Promise<never> {
  const source = sourceOfLocalAws(scene.cluster.localAws);
  let lasting = new Map<string, number>();
  let last = '';
  let list: Promise<ExecutionSummary[]> | null = null;
  source.onChange(() => {
    list = null;
  });
  for (let poll = 0; ; poll++) {
    const view = await membersView(source);
    list ??= executions(source, null);
    const shown = answer(view, await list);
    const { health, running, member, toDo, machines } = shown;
    const answers = [running, member, toDo].map(({ word, text }) => `${word}. ${text}`);
    const line = [machines.join(), `${health.verdict}: ${health.summary}`, ...answers].join(' | ');
    if (line !== last) scene.watch.say('PAGE', line);
    last = line;
    const errors = [
      ...(hasFaults ? [] : listErrors(shown, readTruth(scene))),
      ...(poll % pollsPerStatus === 0 || lasting.size > 0 ? await compareWithStatus(shown, scene) : []),
    ];
    lasting = new Map(errors.map((error) => [error, (lasting.get(error) ?? 0) + 1]));
    for (const [error, polls] of lasting) if (polls > toleratedPolls) scene.watch.violated(`${error}: ${line}`);
    await sleep(pollMs);
  }
}

async function compareWithStatus({ health, toDo }: ReturnType<typeof answer>, { cluster }: Scene): Promise<string[]> {
  const [problem] = problemsOf(await readStatusHere(cluster));
  if (problem === undefined) return health.verdict === 'healthy' ? [] : ['not well, but the status has no problem'];
  return health.verdict === 'healthy' || toDo.word === 'No' ? [`all is well in spite of ${problem.heading}`] : [];
}

function answer(view: MembersView, list: readonly ExecutionSummary[]) {
  const active = list.filter(({ status, isDryRun }) => status === 'RUNNING' && !isDryRun);
  return {
    machines: active.map(({ stateMachineArn }) => shortName(stateMachineArn)),
    isLocked: Boolean(view.upkeep.lock?.held),
    health: view.health,
    running: sayWhatRuns(view, list),
    member: sayWhichMember(view, list),
    toDo: sayWhatToDo(view, list),
  };
}

function readTruth(scene: Scene) {
  const { serving } = scene;
  const members = serving?.world.etcd.members() ?? [];
  const voters = members.filter(({ learner }) => !learner);
  const nodes = [...(serving?.disks.values() ?? [])].map(({ node }) => node);
  const runs = (id: string) => nodes.some((node) => node.data?.memberId === id && node.pid !== null && !node.paused);
  const hosts = hostsOf(scene).filter((host) =>
    members.some(({ id }) => id === diskOf(scene, host)?.node.data?.memberId),
  );
  const isServing = serving !== undefined && serves(serving);
  return {
    areVotersUp: isServing && voters.every(({ id }) => runs(id)),
    voters: voters.length,
    isChanging: members.some(({ id, learner }) => learner || !runs(id)),
    leaving: hosts.filter((host) => host.targetLifecycleState === 'Terminated').map(({ instanceId }) => instanceId),
  };
}

function listErrors(shown: ReturnType<typeof answer>, truth: ReturnType<typeof readTruth>): string[] {
  const { machines, isLocked, health, running, member, toDo } = shown;
  const { areVotersUp, voters, isChanging, leaving } = truth;
  const isWorking = machines.length > 0;
  const errors = {
    'healthy without all voters': health.verdict === 'healthy' && !areVotersUp,
    'down while it serves': health.verdict === 'down' && areVotersUp,
    'unknown with all voters': isWorking && areVotersUp && voters >= 3 && health.verdict === 'unknown',
    'the operation is not named': isWorking && /Nothing|Unknown/.test(running.word),
    'no member is named': isWorking && isChanging && /None|Unknown/.test(member.word),
    'the leaving member is not named': member.word !== 'All' && leaving.some((id) => !member.word.includes(id)),
    'planned work asks for the operator': isWorking && /Yes|Perhaps/.test(toDo.word),
    'a halt does not ask for the operator': !isWorking && isLocked && toDo.word !== 'Yes',
  };
  return Object.entries(errors).flatMap(([error, applies]) => (applies ? error : []));
}

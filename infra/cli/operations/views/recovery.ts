/** The plan and the outcome of `recover`. */
import { describeUnknownTime } from '../../../../tasks/recovery/decide/loss.ts';
import { describeRestorePoint } from '../../../../tasks/recovery/decide/recoveryPlan.ts';
import { findSnapshotUrl } from '../../../../tasks/recovery/decide/snapshotRules.ts';
import type { StepKind } from '../../../../tasks/recovery/decide/steps.ts';
import type { RecoveryPlan, RecoveryReport } from '../../../../tasks/recovery/tasks.ts';
import { labelledLines, sentence } from '../../shared/form.ts';
import { countText } from '../../shared/text.ts';
import { isEarlier } from '../table.ts';
import type { Context, View } from './view.ts';

export const recoveryView: View<RecoveryPlan, RecoveryReport> = {
  plan(plan, context) {
    const { cluster, members, steps, stepKinds, warnings = [] } = plan;
    const ofKind = (kind: StepKind) => steps.filter((_, index) => (stepKinds?.[index] ?? 'action') === kind);
    const state = stateText(plan);
    const lost = [...lostWrites(plan), ...ofKind('loss')];
    return {
      title: `recover cluster ${cluster} to ${state}`,
      steps: ofKind('action'),
      details: labelledLines([
        ['Space', ofKind('space')],
        ['Clients', ofKind('clients')],
      ]),
      warnings: [...ofKind('warning'), ...warnings],
      changes: [
        `The whole cluster returns to ${state}.`,
        ...ofKind('release'),
        ...(members.length === 0 ? [] : ['All its members are stopped, and their instances are replaced.']),
      ],
      lost: lost.length > 0 ? lost : [stepKinds ? 'No write is known to be lost.' : 'See the steps above.'],
      undo: undoOf(members.length > 0 || plan.folder !== null, context),
    };
  },
  outcome(report, context) {
    const { cluster, source, stored, laterWrites, laterWritesAre, warnings = [], notLoaded = [] } = report;
    const amount = `${laterWritesAre === 'atLeast' ? 'at least ' : ''}${countText(laterWrites, 'later write')}`;
    const leftOut = [
      ...(laterWrites === 0 ? [] : [`The recovery has dropped ${amount}.`]),
      ...(report.damagedObject ? [`The writes that only the archive had from ${report.damagedObject} on.`] : []),
    ];
    const lost = report.loss === undefined ? leftOut : [sentence(report.loss)];
    const unloaded = notLoaded.map((name) => `etcd could not load the data of ${name}`);
    const mayUndo = stored.length > 0 && ((laterWrites > 0 && report.loss === undefined) || isEarlier(context.input));
    return {
      details: labelledLines([
        ['Warning', [...unloaded, ...warnings.filter((text) => text !== report.loss)].map(sentence)],
        ['Source', [source === 'archive' ? 'The archive.' : `The data of ${source}.`]],
        ['Lost', [...lost, ...describeUnknownWrites(report)]],
        ['Undo', mayUndo ? undoOf(true, context) : []],
        ['Restart', [clientsToRestart]],
        ['Next', ['Further members join one at a time. Until they have, the status lists them as problems.']],
      ]),
      result: `Recovered: cluster ${cluster} serves ${describeServed(report)}.`,
    };
  },
};

const clientsToRestart =
  'The API servers of Kubernetes, and other clients that do not read again after their watches have ended, or do not log in again (docs/backup-and-restore.md#what-clients-see-after-a-restore).';

function describeServed({ source, to, completeness }: RecoveryReport): string {
  if (source.startsWith('s3://')) return 'the data of the snapshot file';
  return completeness === 'unknown' ? `the data of ${source}` : `its state of ${to}`;
}

function describeUnknownWrites({ rpo, unknownSince, completeness }: RecoveryReport): readonly string[] {
  return [
    ...(completeness === 'unknown' ? ['It is unknown up to which time this data is complete.'] : []),
    ...(rpo === undefined ? [] : [rpo]),
    ...(unknownSince === undefined ? [] : [describeUnknownTime(unknownSince)]),
  ];
}

function stateText({ to, from, archived }: RecoveryPlan): string {
  const file = findSnapshotUrl(from);
  if (file !== null) return `the state in ${file}`;
  if (from !== null) return 'the state that the last recovery replaced';
  if (to === null) return 'its newest state';
  const time = typeof to === 'object' && archived !== null ? ` (about ${archived.at})` : '';
  return `its state of ${describeRestorePoint(to)}${time}`;
}

function lostWrites({ to, from, laterWrites, loss }: RecoveryPlan): readonly string[] {
  if (findSnapshotUrl(from) !== null) return ['All keys and users that the cluster has now.'];
  if (to === null && from === null) return loss === undefined ? [] : [sentence(loss)];
  const since = from === null ? 'after that state' : 'since the last recovery';
  return [`All writes ${since}: ${laterWrites.toLocaleString('en')} so far, and those until the members stop.`];
}

function undoOf(hasStoredData: boolean, { typed }: Context): readonly string[] {
  if (!hasStoredData) return ['No member has data to return to. The archive stays, so you can recover another time.'];
  return ["The old members' data stays in the bucket. This command returns to it:", typed('recover', '--undo')];
}

/** The views of the commands that `run.ts` runs. */
import type { Advice } from '../../shared/form.ts';
import type { OperationName } from '../table.ts';
import { adoptionView } from './adoption.ts';
import { authorityView } from './authority.ts';
import { backupView, bootstrapView } from './checks.ts';
import { maintenanceView } from './maintenance.ts';
import { regionsView, tlsView } from './migration.ts';
import { recoveryView } from './recovery.ts';
import { rotationView } from './rotation.ts';
import type { View } from './view.ts';

const views: { readonly [Name in OperationName]?: View } = {
  'rotate instances': rotationView,
  'rotate ca': authorityView,
  maintain: maintenanceView,
  recover: recoveryView,
  backup: backupView,
  'test-restore': backupView,
  bootstrap: bootstrapView,
  'migrate tls': tlsView,
  'migrate regions': regionsView,
  adopt: adoptionView,
};

export function findView(name: OperationName): View | undefined {
  const view = views[name];
  const plan = view?.plan;
  if (view === undefined || plan === undefined) return view;
  return {
    ...view,
    // Every plan can have warnings and ways out. A view only sets the warnings to add its own.
    plan(planned, context) {
      const { warnings, ways } = planned as Advice;
      return { warnings, ways, ...plan(planned, context) };
    },
  };
}

/** @throws Error for `upgrade`, `restore` and `drill`, which have their own flows */
export function viewOf(name: OperationName): View {
  const view = findView(name);
  if (view === undefined) throw new Error(`the command '${name}' has no view`);
  return view;
}

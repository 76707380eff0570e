/** The state machines, which share one log group. */

import { Duration, RemovalPolicy, Stack } from 'aws-cdk-lib';
import { Rule, RuleTargetInput, Schedule } from 'aws-cdk-lib/aws-events';
import { SfnStateMachine } from 'aws-cdk-lib/aws-events-targets';
import { PolicyDocument, PolicyStatement, Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import { DefinitionBody, type IChainable, LogLevel, QueryLanguage, StateMachine } from 'aws-cdk-lib/aws-stepfunctions';
import { Construct } from 'constructs';
import { internalMachines, machineInputs } from '../../../tasks/inputs.ts';
import { windowOf } from '../../../tasks/maintenance/decide/window.ts';
import { adoptCluster, longestAdoptionSeconds } from '../../../workflows/adoptCluster.ts';
import { clusterBootstrap, longestSeconds } from '../../../workflows/clusterBootstrap.ts';
import { drill, longestDrillSeconds } from '../../../workflows/drill.ts';
import { longestMaintenanceSeconds, maintenance } from '../../../workflows/maintenance.ts';
import { longestMigrationSeconds, migrateToTls } from '../../../workflows/migrateToTls.ts';
import { longestRegionChangeSeconds, multiregionMigration } from '../../../workflows/multiregionMigration.ts';
import { longestReconfigurationSeconds, reconfigureMembers } from '../../../workflows/reconfigureMembers.ts';
import { longestRecoverySeconds, recoverCluster } from '../../../workflows/recoverCluster.ts';
import { longestRestoreSeconds, restoreKeys } from '../../../workflows/restoreKeys.ts';
import { longestUpgradeSeconds, rollingUpgrade } from '../../../workflows/rollingUpgrade.ts';
import {
  longestAuthorityRotationSeconds,
  rotateCertificateAuthority,
} from '../../../workflows/rotateCertificateAuthority.ts';
import { longestRotationSeconds, rotateInstances } from '../../../workflows/rotateInstances.ts';
import type { MachineScope } from '../../../workflows/states/step.ts';
import { longestTestSeconds, testRestore } from '../../../workflows/testRestore.ts';
import { longestHopSeconds, upgradeHop } from '../../../workflows/upgradeHop.ts';
import { machineName } from '../names.ts';
import type { Settings } from '../settings/settings.ts';
import type { OperationFunctions } from './functions.ts';
import { acceptWildcards } from './wildcards.ts';

export type MachineName =
  | 'ClusterBootstrap'
  | 'RotateInstances'
  | 'UpgradeHop'
  | 'UpgradeHopByReplacement'
  | 'RollingUpgrade'
  | 'Maintenance'
  | 'ReconfigureMembers'
  | 'MigrateToTls'
  | 'RecoverCluster'
  | 'RotateCertificateAuthority'
  | 'RestoreKeys'
  | 'TestRestore'
  | 'Drill'
  | 'MultiregionMigration'
  | 'AdoptCluster';

/** MultiregionMigration only exists for clusters in two regions, and AdoptCluster with the setting `adopt`. */
type Optional = 'MultiregionMigration' | 'AdoptCluster';
export type Machines = Readonly<
  Record<Exclude<MachineName, Optional>, StateMachine> & Partial<Record<Optional, StateMachine>>
>;

/** @param signer function that signs certificates */
export function createMachines(
  scope: Stack,
  settings: Settings,
  functions: OperationFunctions,
  signer: IFunction,
): Machines {
  const create = machineFactory(scope, settings);
  const severalRegions = (settings.regions ?? []).filter(({ members }) => members > 0).length > 1;
  const bootstrap = { ...settings, severalRegions, ...(settings.restoreFrom && { restorer: functions.recovery }) };
  const ClusterBootstrap = create(functions.bootstrap, {
    name: 'ClusterBootstrap',
    definition: (machine) => clusterBootstrap(machine, bootstrap),
    comment: 'Creates the cluster from the instances of an empty Auto Scaling group',
    timeoutSeconds: longestSeconds(bootstrap, settings.instancesInServiceTimeoutSeconds),
  });
  const RotateInstances = create(functions.rotation, {
    name: 'RotateInstances',
    definition: (machine) => rotateInstances(machine, settings),
    comment: 'Replaces instances one by one: the new member joins before the old one leaves',
    timeoutSeconds: longestRotationSeconds(settings),
  });
  const UpgradeHop = create(functions.upgrade, {
    name: 'UpgradeHop',
    definition: (machine) => upgradeHop(machine, settings, 'inPlace'),
    comment: 'Upgrades all members by one etcd release, one by one',
    timeoutSeconds: longestHopSeconds(settings),
  });
  const UpgradeHopByReplacement = create(functions.upgrade, {
    name: 'UpgradeHopByReplacement',
    definition: (machine) => upgradeHop(machine, settings, 'replace'),
    comment: 'Upgrades all members by one etcd release, each with a new instance',
    timeoutSeconds: longestHopSeconds(settings),
  });
  const RollingUpgrade = create(functions.upgrade, {
    name: 'RollingUpgrade',
    definition: (machine) =>
      rollingUpgrade(machine, { ...settings, hop: UpgradeHop, replacingHop: UpgradeHopByReplacement }),
    comment: 'Upgrades etcd to the requested version, one minor after the other',
    timeoutSeconds: longestUpgradeSeconds(settings),
    starts: 'UpgradeHop',
  });
  const Maintenance = create(functions.rotation, {
    name: 'Maintenance',
    definition: (machine) => maintenance(machine, { ...settings, rotation: RotateInstances, upgrade: RollingUpgrade }),
    comment: 'Reports what is pending, replaces instances with an old image or a scheduled event, and patches etcd',
    timeoutSeconds: longestMaintenanceSeconds(settings),
    starts: '(RotateInstances|RollingUpgrade)',
  });
  const ReconfigureMembers = create(functions.tls, {
    name: 'ReconfigureMembers',
    definition: (machine) => reconfigureMembers(machine, settings),
    comment: 'Restarts members one by one with other TLS settings or certificates',
    timeoutSeconds: longestReconfigurationSeconds(settings),
  });
  const reconfiguring = { ...settings, reconfigure: ReconfigureMembers };
  const MigrateToTls = create(functions.tls, {
    name: 'MigrateToTls',
    definition: (machine) => migrateToTls(machine, reconfiguring),
    comment: 'Migrates a running cluster from HTTP to TLS, or back',
    timeoutSeconds: longestMigrationSeconds(settings),
    starts: 'ReconfigureMembers',
  });
  const RotateCertificateAuthority = create(functions.tls, {
    name: 'RotateCertificateAuthority',
    definition: (machine) => rotateCertificateAuthority(machine, { ...reconfiguring, signer }),
    comment: 'Replaces the certificate authority while members and clients trust both',
    timeoutSeconds: longestAuthorityRotationSeconds(settings),
    starts: 'ReconfigureMembers',
  });
  const RecoverCluster = create(functions.recovery, {
    name: 'RecoverCluster',
    definition: (machine) => recoverCluster(machine, settings),
    comment: 'Starts a new cluster from the newest data that exists, or from an earlier state',
    timeoutSeconds: longestRecoverySeconds(settings),
  });
  const RestoreKeys = create(functions.recovery, {
    name: 'RestoreKeys',
    definition: restoreKeys,
    comment: 'Reads keys from the archive, and can write them to the cluster',
    timeoutSeconds: longestRestoreSeconds,
  });
  const TestRestore = create(functions.recovery, {
    name: 'TestRestore',
    definition: (machine) => testRestore(machine, settings),
    comment:
      'Restores the newest archived state every night, compares it with the members, and deletes expired backups',
    timeoutSeconds: longestTestSeconds(settings),
  });
  const Drill = create(functions.recovery, {
    name: 'Drill',
    definition: drill,
    comment: 'Makes the leader fail on purpose, and compares the repair with the guarantees',
    timeoutSeconds: longestDrillSeconds(settings),
  });
  createSchedules(scope, settings, { TestRestore, Maintenance });
  const MultiregionMigration =
    functions.regions &&
    create(functions.regions, {
      name: 'MultiregionMigration',
      definition: (machine) => multiregionMigration(machine, settings),
      comment: 'Moves members to another region, or back, one by one',
      timeoutSeconds: longestRegionChangeSeconds(settings),
    });
  const adoption = {
    ...settings,
    admitsClients: settings.clientCidrs.length + settings.clientSecurityGroups.length > 0,
  };
  const AdoptCluster =
    functions.adoption &&
    create(functions.adoption, {
      name: 'AdoptCluster',
      definition: (machine) => adoptCluster(machine, adoption),
      comment: 'Takes over a running cluster: all new members join before any old member leaves',
      timeoutSeconds: longestAdoptionSeconds(adoption),
    });
  return {
    ClusterBootstrap,
    RotateInstances,
    UpgradeHop,
    UpgradeHopByReplacement,
    RollingUpgrade,
    Maintenance,
    ReconfigureMembers,
    MigrateToTls,
    RotateCertificateAuthority,
    RecoverCluster,
    RestoreKeys,
    TestRestore,
    Drill,
    ...(MultiregionMigration && { MultiregionMigration }),
    ...(AdoptCluster && { AdoptCluster }),
  };
}

/** Starts two machines every day. The times are in UTC. */
function createSchedules(
  scope: Stack,
  { maintenanceWindow }: Settings,
  machines: Pick<Machines, 'TestRestore' | 'Maintenance'>,
): void {
  const resources = [machines.TestRestore.stateMachineArn, machines.Maintenance.stateMachineArn];
  const statements = [new PolicyStatement({ actions: ['states:StartExecution'], resources })];
  // The targets' own grant would be one more of the stack's 500 resources, which declared users need.
  const role = new Role(scope, 'SchedulesRole', {
    assumedBy: new ServicePrincipal('events.amazonaws.com'),
    inlinePolicies: { StartMachines: new PolicyDocument({ statements }) },
  }).withoutPolicyUpdates();
  // The test does not load the members, so the time matters little.
  const schedule = Schedule.cron({ hour: '2', minute: '17' });
  new Rule(scope, 'NightlyRestoreTest', {
    schedule,
    targets: [new SfnStateMachine(machines.TestRestore, { role, input: RuleTargetInput.fromObject({}) })],
  });
  // On days without a window, Maintenance only checks.
  const { hour, minute } = maintenanceWindow === undefined ? { hour: 9, minute: 43 } : windowOf(maintenanceWindow);
  new Rule(scope, 'DailyMaintenance', {
    schedule: Schedule.cron({ hour: String(hour), minute: String(minute) }),
    targets: [
      new SfnStateMachine(machines.Maintenance, { role, input: RuleTargetInput.fromObject({ scheduled: true }) }),
    ],
  });
}

interface MachineProps {
  readonly name: MachineName;
  readonly definition: (machine: MachineScope) => IChainable;
  readonly comment: string;
  readonly timeoutSeconds: number;
  /** Pattern for the start of the names of the machines that this one starts. */
  readonly starts?: MachineName | `(${MachineName}|${MachineName})`;
}

/** Returns how to start a machine. The console shows it in the machine's description, and at its first state. */
function usageOf(name: MachineName, cluster: string, secondRegion: string | undefined): string {
  if (name in internalMachines) {
    const outer = internalMachines[name as keyof typeof internalMachines];
    return `${name} is internal: do not start it by hand. Start ${outer}, also to resume a halted operation`;
  }
  const { example } = machineInputs[name as keyof typeof machineInputs];
  const ofThisStack = {
    ...('cluster' in example && { cluster }),
    ...('addRegion' in example && secondRegion && { addRegion: secondRegion }),
  };
  return `Example input: ${JSON.stringify({ ...example, ...ofThisStack })}`;
}

const logId = 'MachinesLog';

/** Returns the log group of the stack's state machines. */
export const machinesLog = (stack: Stack): LogGroup => stack.node.findChild(logId) as LogGroup;

function machineFactory(scope: Stack, { cluster, regions }: Settings) {
  const logs = new LogGroup(scope, logId, {
    // Log groups with this prefix need no resource policy, whose number per account is limited (Step Functions guide:
    // Logging).
    logGroupName: `/aws/vendedlogs/states/${Stack.of(scope).stackName}`,
    retention: RetentionDays.ONE_YEAR,
    removalPolicy: RemovalPolicy.DESTROY,
  });
  // State machines share roles, because only a deployment changes their definitions. Those that start other machines
  // have a second role, and Maintenance a third: with one role, CloudFormation finds a circular dependency.
  const roleOf = (id: string, description: string) =>
    new Role(scope, id, { assumedBy: new ServicePrincipal('states.amazonaws.com'), description });
  const roles = {
    invoking: roleOf('MachinesRole', `etcd ${cluster}: state machines that call functions`),
    starting: roleOf('StartingMachinesRole', `etcd ${cluster}: state machines that also start others`),
    maintaining: roleOf('MaintenanceMachineRole', `etcd ${cluster}: the state machine that starts operations`),
  };
  return (lambda: IFunction, { name, definition, comment, timeoutSeconds, starts }: MachineProps): StateMachine => {
    // State names must be unique within a construct, and several machines use the same names.
    const states = new Construct(scope, `${name}States`);
    const starter = name === 'Maintenance' ? roles.maintaining : roles.starting;
    const role = starts === undefined ? roles.invoking : starter;
    const usage = usageOf(name, cluster, regions?.[1]?.region);
    const machine = new StateMachine(scope, name, {
      role,
      stateMachineName: machineName(cluster, name),
      definitionBody: DefinitionBody.fromChainable(
        definition({ scope: states, lambda, usage, isInternal: name in internalMachines }),
      ),
      queryLanguage: QueryLanguage.JSON_PATH,
      comment: `${comment}. ${usage}`,
      timeout: Duration.seconds(timeoutSeconds),
      tracingEnabled: true,
      logs: { destination: logs, level: LogLevel.ALL, includeExecutionData: true },
    });
    acceptWildcards(role, [
      { resource: /^Resource::\*$/, reason: 'X-Ray and log delivery do not support resource-level permissions.' },
      { resource: /^Resource::<\w+\.Arn>:\*$/, reason: 'The permission to invoke a function includes its versions.' },
      ...(starts === undefined
        ? []
        : [
            {
              resource: new RegExp(`:states:.+:(<AWS::AccountId>|\\d{12}):execution:.*${starts}.*\\*$`),
              reason: `The names of the executions of ${starts} that it starts are not known at deployment.`,
            },
          ]),
    ]);
    return machine;
  };
}

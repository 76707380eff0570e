/** Permissions that the scenario cannot use, with the reason why the stack grants them. */

const ofMachine = (granted: string) => new RegExp(`^(Starting|Maintenance)?Machines?Role\\w* ${granted}`);

/** `of` matches the result of `nameOf`. */
export const elsewhere: readonly { readonly of: RegExp; readonly why: string }[] = [
  { of: /^VpcFlowsIAMRole\w* logs:/, why: 'Flow logs of the VPC, which the local AWS does not simulate.' },
  {
    of: ofMachine('(logs:\\w*(LogDeliver\\w+|ResourcePolic\\w+)|logs:DescribeLogGroups) '),
    why: "Step Functions' log delivery (CDK, developer guide: Logging using CloudWatch Logs): the local AWS delivers no logs.",
  },
  {
    of: /^SendEventsRole\w* dynamodb:/,
    why: 'Lambda reads the stream with this role (Lambda guide: DynamoDB execution role). The local AWS delivers it directly.',
  },
  {
    of: ofMachine('xray:'),
    why: "Step Functions' traces (CDK, developer guide: X-Ray and Step Functions): the local AWS creates none.",
  },
  {
    of: ofMachine('lambda:InvokeFunction on .*:\\*$'),
    why: 'Versions of a task (CDK: LambdaInvoke grants them with the function), which the stack does not use.',
  },
  {
    of: /^MemberRole\w* ssm:GetDocument /,
    why: 'The managed policy for the SSM Agent, which the local AWS does not run.',
  },
  {
    of: /^DeployTasksRole\w* /,
    why: 'Deployments that fail, that omit a region or that use an existing VPC: test/cluster/deployment/firstDeployment.long.test.ts, test/cluster/regions/regionStacks.long.test.ts, test/tasks/deploy/preflight.slow.test.ts.',
  },
  {
    of: /^MemberRole\w* (s3:\w+ on \S*\/data\/\*|cloudformation:DescribeStacks |autoscaling:RecordLifecycleActionHeartbeat )/,
    why: 'A cluster with capacity 0, or that is deleted: test/cluster/recovery/dormant.long.test.ts. The hook is renewed after a minute.',
  },
  {
    of: /^MemberRole\w* autoscaling:TerminateInstanceInAutoScalingGroup /,
    why: 'An instance that the group has kept: test/cluster/repair/stoppedInstances.long.test.ts.',
  },
  {
    of: /^MemberRole\w* autoscaling:SetInstanceHealth /,
    why: 'A first boot that fails: test/infra/cdk/members/firstBoot.slow.test.ts.',
  },
  {
    of: /^(Bootstrap|Recovery|Upgrade)TasksRole\w* s3:PutObject on \S*\/releases/,
    why: 'A release that is not in the bucket: test/cluster/upgrade/storedRelease.long.test.ts. The local AWS provides all releases.',
  },
  {
    of: /^MemberRole\w* s3:AbortMultipartUpload /,
    why: 'A backup of more than 8 MiB that fails: test/agent/clients/aws/awsUploads.slow.test.ts.',
  },
  {
    of: /^RecoveryTasksRole\w* states:DescribeExecution on \S*-(?!RecoverCluster:)\w+:\*$/,
    why: 'A recovery while another operation holds the lock: test/cluster/recovery/totalLoss.long.test.ts.',
  },
  {
    of: /^(Upgrade|Rotation|Tls)TasksRole\w* states:GetExecutionHistory /,
    why: 'A nested execution that fails: test/simulation/cases/schedules/waits.ts checks each one, and test/simulation/cases/operations/maintenanceStops.slow.test.ts stops a hop.',
  },
  {
    of: /^(Upgrade|Rotation|Tls|Regions)TasksRole\w* states:DescribeExecution on \S*-Drill:\*$/,
    why: 'An operation after a stopped drill, which needs three members: test/simulation/cases/health/drills.ts.',
  },
  {
    of: /^RecoveryTasksRole\w* s3:(GetObject on \S*\/data|PutObject on \S*\/backups)\/\*/,
    why: 'The data of a cluster with capacity 0, before an earlier state is restored: test/cluster/recovery/dormant.long.test.ts.',
  },
  {
    of: /^TlsTasksRole\w* ec2:DescribeInstances /,
    why: 'A halt in a cluster with several regions: test/tasks/aws/silentRegion.test.ts.',
  },
  {
    of: /^RecoveryTasksRole\w* ec2:DescribeImages /,
    why: 'A drill in a cluster without a maintenance window, whose template names an image: test/simulation/cases/health/drills.ts.',
  },
  {
    of: /^RecoveryTasksRole\w* s3:DeleteObject /,
    why: 'Backups expire after a week: test/tasks/recovery/decide/recovery.test.ts.',
  },
  {
    of: /^RecoveryTasksRole\w* autoscaling:(SetDesiredCapacity|TerminateInstance\w+|ResumeProcesses) /,
    why: 'A recovery after a rotation that was stopped: test/cluster/recovery/totalLoss.long.test.ts.',
  },
  {
    of: /^\w+TasksRole\w* ssm:GetParameters |^MemberRole\w* ec2:Describe(InternetGateways|Subnets|Vpcs) /,
    why: 'Auto Scaling and Elastic Load Balancing may make these calls on behalf of their caller. The local AWS does not.',
  },
  {
    of: /^\w+TasksRole\w* states:SendTask(Success|Failure) /,
    why: 'A halt and its redrive: test/simulation/cases/schedules/redriveStories.ts.',
  },
  {
    of: /^SchedulesRole\w* states:StartExecution /,
    why: 'Rules start these machines every day: test/infra/local/aws/events/events.test.ts, test/simulation/cases/schedules/year.ts.',
  },
];

/**
 * The script for an instance's first boot. It disables SSH, mounts the data volume, and installs Node and the agent.
 * Steps that depend on other services (packages, the agent's bundle) are retried without a limit. After any other
 * failure, the group replaces the instance.
 *
 * After a power cut, XFS can have the names of new files without their contents. So the script runs again at each boot
 * until it has synced all that it wrote, and it syncs before the agent can start.
 */
import { UserData } from 'aws-cdk-lib/aws-ec2';
import { layoutBelow } from '../../../agent/host/layout.ts';
import { type ClusterPlace, getGroupName, terminationHook } from '../../../agent/protocol.ts';
import type { AgentRelease } from '../customResources/deployment.ts';
import { proxyVariables, useProxy } from '../network/proxy.ts';
import type { HttpProxy } from '../settings/accountSettings.ts';
import { agentUnit, agentWrites } from './agentUnit.ts';
import { launcher } from './launcher.ts';
import { userDataRevision } from './revisions.ts';

export interface FirstBoot {
  /** Region of the instance. */
  readonly region: string;
  readonly release: AgentRelease;
  readonly place: ClusterPlace;
  readonly proxy?: HttpProxy;
}

/** Device name of the data volume in the launch template. Nitro instances show an NVMe disk with another name. */
export const dataDevice = '/dev/sdf';

/**
 * A small heap, and not the largest compiler. Without Maglev too, the checksums of etcd's log take twenty times as
 * long, and the archive falls behind.
 */
export const nodeOptions = '--max-semi-space-size=1 --no-opt';

export function userData({ region, release, place, proxy }: FirstBoot): UserData {
  const script = UserData.forLinux();
  script.addCommands(
    'set -euxo pipefail',
    `REGION='${region}'`,
    `AGENT_REGION='${release.region}'`,
    `AGENT_BUCKET='${release.bucket}'`,
    `AGENT_KEY='${release.key}'`,
    `AGENT_SHA256='${release.sha256}'`,
    ...leaveWithoutAgent(place.cluster),
    ...replaceOnFailure,
    ...resumeAfterReboot,
    ...(proxy === undefined ? [] : useProxy(proxy)),
    ...noSsh,
    ...mountDataVolume,
    ...installNode,
    `mkdir -p ${clusterFile.slice(0, clusterFile.lastIndexOf('/'))}`,
    `cat > ${clusterFile} <<'CLUSTER'\n${JSON.stringify({ ...place, userDataRevision })}\nCLUSTER`,
    ...installAgent(place, proxy === undefined ? '' : proxyVariables(proxy)),
    ...awaitLateVolume,
    'sync',
    'rm "$FIRST_BOOT"',
    'sync',
  );
  return script;
}

export const { cluster: clusterFile } = layoutBelow('/');

/** cloud-init runs user data once. After a reboot during the first boot, the next boot runs this copy. */
const resumeAfterReboot = [
  'FIRST_BOOT=/var/lib/cloud/scripts/per-boot/etcd-first-boot',
  '[ "$0" -ef "$FIRST_BOOT" ] || install -D -m 755 "$0" "$FIRST_BOOT"',
  'sync',
];

/**
 * Completes the lifecycle hook of a terminated instance that has no agent yet. Otherwise the group waits 15 minutes for
 * it. A script that is resumed after a power cut can find a member's data, which only an agent may give up.
 */
function leaveWithoutAgent(cluster: string): readonly string[] {
  const action = `--auto-scaling-group-name ${getGroupName(cluster)} --lifecycle-hook-name ${terminationHook} --lifecycle-action-result CONTINUE`;
  return [
    `metadata() { curl --silent --max-time 5 --noproxy '*' "$@"; }`,
    // A subshell without tracing, which would print the token to the console.
    'lifecycle() (',
    '  set +x',
    "  TOKEN=$(metadata -X PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 60' http://169.254.169.254/latest/api/token)",
    '  metadata -H "X-aws-ec2-metadata-token: $TOKEN" http://169.254.169.254/latest/meta-data/autoscaling/target-lifecycle-state',
    ')',
    `leave() { [ ! -e ${layoutBelow('/').dataDir}/member ] && [ "$(lifecycle)" = Terminated ] && aws autoscaling complete-lifecycle-action --region "$REGION" --instance-id "$(cat /var/lib/cloud/data/instance-id)" ${action}; }`,
  ];
}

/**
 * The group only uses EC2's status checks, which do not detect a failed script. By default, the call has no effect
 * during the health check grace period (Auto Scaling API reference: SetInstanceHealth).
 */
const replaceOnFailure = [
  'retry() { until "$@"; do echo "$* failed. Retrying in 15 s"; leave && exit 0; sleep 15; done; }',
  'mark_unhealthy() { aws autoscaling set-instance-health --region "$REGION" --instance-id "$(cat /var/lib/cloud/data/instance-id)" --health-status Unhealthy --no-should-respect-grace-period; }',
  "trap '[ $? = 0 ] || retry mark_unhealthy' EXIT",
  // A shutdown is not a failure, because the next boot resumes the script.
  "trap 'trap - EXIT; exit 1' TERM",
];

/** SSH has neither an open port nor keys, because operators use Session Manager. Minimal images have no SSH server. */
const noSsh = ['systemctl disable --now sshd.service || true'];

/** Stands in fstab until the disk is there. The line tells the agent that this instance must have a data volume. */
const noDisk = 'LABEL=not-attached';

/** Keeps an existing file system, which may contain a member's data. Continues if the disk is missing. */
const mountDataVolume = [
  // An empty fstab would cost the next boot its other mounts.
  `write_fstab() { printf '%s\\n' "$@" > /etc/fstab.new; sync /etc/fstab.new; mv /etc/fstab.new /etc/fstab; }`,
  // Takes the number of attempts, and the seconds between them.
  'find_disk() {',
  '  for attempt in $(seq 1 "$1"); do',
  `    for disk in ${dataDevice} /dev/xvdf; do [ -e "$disk" ] && DATA_DISK=$(readlink -f "$disk") && return; done`,
  '    sleep "$2"',
  '  done',
  '  return 1',
  '}',
  'mount_volume() {',
  '  blkid "$DATA_DISK" || mkfs.xfs "$DATA_DISK"',
  '  UUID=$(blkid -s UUID -o value "$DATA_DISK")',
  '  FSTAB=$(cat /etc/fstab)',
  `  write_fstab "\${FSTAB/${noDisk}/UUID=$UUID}"`,
  '  systemctl daemon-reload',
  // systemd may mount it at the same time.
  '  mountpoint -q /var/lib/etcd || mount /var/lib/etcd || mountpoint -q /var/lib/etcd',
  '  chown etcd:etcd /var/lib/etcd && chmod 700 /var/lib/etcd',
  '}',
  'id etcd || useradd --system --home-dir /var/lib/etcd --shell /sbin/nologin etcd',
  'if ! grep -q " /var/lib/etcd " /etc/fstab; then',
  '  mkdir -p /var/lib/etcd',
  // Immutable: without the volume, not even root can write below the mount point.
  '  mountpoint -q /var/lib/etcd || chattr +i /var/lib/etcd || true',
  '  FSTAB=$(cat /etc/fstab)',
  `  write_fstab "$FSTAB" '${noDisk} /var/lib/etcd xfs defaults,noatime,nofail 0 2'`,
  'fi',
  'if find_disk 60 2; then mount_volume; fi',
];

/**
 * The agent reports the missing disk meanwhile. An instance that never had one holds no data, so the script can fail
 * without asking for a quorum.
 */
const awaitLateVolume = [`if grep -q '^${noDisk} ' /etc/fstab; then find_disk 40 15; mount_volume; fi`];

/**
 * The bundle runs on Node 24 and 22. Their names in Amazon Linux 2023 are `node-24` and `node-22` (AL2023 user guide:
 * Node.js). `node` in a private image may have any version.
 */
export const installNode: readonly string[] = [
  'find_node() {',
  '  for name in node-24 node-22 node; do',
  // By its output: a file that a power cut has emptied exits with 0.
  '    NODE=$(command -v "$name") && [[ "$("$NODE" --version)" == v2[24].* ]] && return',
  '  done',
  '  return 1',
  '}',
  'install_node() {',
  '  find_node && return',
  // A failed installation does not show that a package is missing: rpm may be locked, and dnf ignores a repository that
  // does not answer (amazonlinux/amazon-linux-2023, issues 397 and 181).
  '  case "$(dnf repoquery --quiet nodejs24 nodejs22)" in',
  '    *nodejs24*) dnf install -y nodejs24 || return 1 ;;',
  '    *nodejs22*) dnf install -y nodejs22 || return 1 ;;',
  '    *) return 1 ;;',
  '  esac',
  '  sync',
  // dnf does not repair a damaged package.
  '  find_node || exit 1',
  '}',
  'retry install_node',
  // Node 22 does not support all of these options.
  `NODE_ARGUMENTS='${nodeOptions}'`,
  '"$NODE" $NODE_ARGUMENTS -e 0 || NODE_ARGUMENTS=""',
];

const bundle = '/usr/local/lib/etcd-agent/etcd-agent.cjs';
const { agentReleases } = layoutBelow('/');

/** Retried because the home region may be deployed later, and new policies take effect with a delay. */
const fetchAgent = [
  'fetch_agent() {',
  '  aws s3 cp --region "$AGENT_REGION" "s3://$AGENT_BUCKET/$AGENT_KEY" "$1" && return',
  '  echo "s3://$AGENT_BUCKET/$AGENT_KEY cannot be read. Is the cluster deployed in $AGENT_REGION?"',
  '  return 1',
  '}',
  `retry fetch_agent ${bundle}.part`,
  `echo "$AGENT_SHA256  ${bundle}.part" | sha256sum --check`,
  `mv ${bundle}.part ${bundle}`,
];

/**
 * If no member runs this release yet, it is installed for a trial, with the release that members run as the previous
 * one. The launcher returns to that release if the new one does not start. Otherwise an instance could not join until
 * the next deployment.
 */
function keepWorkingAgent({ table, cluster }: ClusterPlace): readonly string[] {
  const key = JSON.stringify({ cluster: { S: cluster }, item: { S: 'agentRelease' } });
  return [
    'find_working_agent() {',
    `  WORKING=$(aws dynamodb get-item --region "$AGENT_REGION" --table-name '${table}' --key '${key}' --query Item.working.S --output text) || return`,
    '  [[ "$WORKING" =~ ^[0-9a-f]{64}$ && "$WORKING" != "$AGENT_SHA256" ]] || return',
    // The key contains the first 16 digits of the hash (bucketKeys).
    `  AGENT_KEY="\${AGENT_KEY/\${AGENT_SHA256:0:16}/\${WORKING:0:16}}" fetch_agent ${bundle}.part && echo "$WORKING  ${bundle}.part" | sha256sum --check`,
    '}',
    `if find_working_agent; then mkdir -p ${agentReleases}; mv ${bundle} ${agentReleases}/next.cjs; mv ${bundle}.part ${bundle}; fi`,
  ];
}

/** @param variables for the launcher */
function installAgent(place: ClusterPlace, variables: string): readonly string[] {
  const script = launcher({ node: '$NODE $NODE_ARGUMENTS', bundle, releases: agentReleases, variables });
  // The shell of the first boot must only expand the variables for Node. The CDK replaces tokens before.
  const escaped = script.replace(/\$(?!NODE|\{Token\[)/g, '\\$');
  return [
    // systemd requires that writable paths exist.
    `mkdir -p ${agentWrites.join(' ')}`,
    'mkdir -p /usr/local/lib/etcd-agent',
    ...fetchAgent,
    ...keepWorkingAgent(place),
    `cat > /usr/local/bin/etcd-agent <<LAUNCHER\n${escaped}LAUNCHER`,
    'chmod 755 /usr/local/bin/etcd-agent',
    `cat > /etc/systemd/system/etcd-agent.service <<'UNIT'\n${agentUnit}UNIT`,
    'sync',
    'systemctl daemon-reload',
    'systemctl enable --now etcd-agent.service',
  ];
}

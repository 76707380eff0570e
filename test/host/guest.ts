/** What makes the image behave like Amazon Linux 2023 on EC2, as far as the user data and the agent can tell. */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { dataDevice } from '../../infra/cdk/members/userData.ts';
import type { Instance } from '../../infra/local/aws/ec2/instance.ts';

/** Where a host finds Node and its shared libraries. */
export const nodeFolder = '/opt/node';
/** The device of the data volume, while it is attached. As on EC2, `dataDevice` is a link to it. */
export const dataDisk = '/disks/data';

/** The agent's environment: the local AWS, and seconds for what takes minutes on EC2. */
export const environmentOf = ({ address }: Instance, endpoint: string) => [
  `AWS_ENDPOINT_URL=${endpoint}`,
  `ETCD_AGENT_STATUS_ADDRESS=${address}`,
  'ETCD_AGENT_ACCEPTED_AFTER_SECONDS=1',
];

/** NoCloud only, so that cloud-init does not search for a cloud. It runs scripts in the order of Amazon Linux. */
const cloudConfig = {
  datasource_list: ['NoCloud'],
  network: { config: 'disabled' },
  cloud_init_modules: [],
  cloud_config_modules: [],
  cloud_final_modules: ['scripts-per-boot', 'scripts-user'],
  system_info: { distro: 'debian' },
};

const dnf = `case "$*" in
  repoquery*nodejs24*) echo nodejs24 ;;
  'install -y nodejs24') ln -sf ${nodeFolder}/bin/node /usr/bin/node-24 ;;
  *) echo "the dnf of this image does not support: $*" >&2; exit 1 ;;
esac`;

/**
 * In a container, systemd ignores the lines of fstab with a source below /dev. With another path, it creates the same
 * mount unit as on EC2, except for fsck. Without the disk, that unit fails at once, and not after a timeout.
 */
const fstabGenerator = `sed -E 's#^UUID=\\S+#${dataDisk}#; s#^LABEL=#/disks/#; s# 2$# 0#' /etc/fstab > /run/fstab
SYSTEMD_FSTAB=/run/fstab exec /usr/lib/systemd/system-generators/systemd-fstab-generator "$@"`;

/** They only cost time, or would change the kernel's settings. */
const unused = [
  ...['apt-daily', 'apt-daily-upgrade', 'dpkg-db-backup', 'e2scrub_all', 'fstrim'].map((name) => `${name}.timer`),
  ...['cloud-config', 'console-getty', 'e2scrub_reap', 'systemd-binfmt', 'systemd-logind'].map(
    (name) => `${name}.service`,
  ),
];

/** Adds the files of an instance to its root volume, before its first boot. */
export function prepareGuest(root: string, instance: Instance, endpoint: string): void {
  const place = (path: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    rmSync(join(root, path), { force: true });
    return join(root, path);
  };
  const file = (path: string, text: string | Buffer) => writeFileSync(place(path), text);
  const script = (path: string, text: string) => writeFileSync(place(path), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const link = (path: string, target: string) => symlinkSync(target, place(path));

  file('var/lib/cloud/seed/nocloud/user-data', Buffer.from(instance.userData, 'base64'));
  file('var/lib/cloud/seed/nocloud/meta-data', `instance-id: ${instance.instanceId}\n`);
  file('etc/cloud/cloud.cfg', JSON.stringify(cloudConfig));
  link('usr/bin/sh', 'bash');
  script('usr/bin/dnf', dnf);
  // This release of the AWS CLI ignores AWS_ENDPOINT_URL.
  script('usr/local/bin/aws', `exec /usr/bin/aws --endpoint-url ${endpoint} "$@"`);
  script('etc/systemd/system-generators/systemd-fstab-generator', fstabGenerator);
  file('etc/tmpfiles.d/disks.conf', `L ${dataDevice} - - - - ${dataDisk}\n`);
  file(
    'etc/systemd/system.conf.d/test.conf',
    `[Manager]\nDefaultEnvironment=${environmentOf(instance, endpoint).join(' ')}\n`,
  );
  // The console is the log of the test. It outlasts power cuts and full volumes.
  file('etc/systemd/journald.conf.d/test.conf', '[Journal]\nForwardToConsole=yes\n');
  // debootstrap has copied that of this machine.
  file('etc/resolv.conf', '');
  for (const unit of unused) link(`etc/systemd/system/${unit}`, '/dev/null');
}

/** Runs the user data of a synthesized launch template in a folder, with simulated commands of an instance. */
import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newFolder } from '../../../folders.ts';
import { installInstanceNode } from '../../../instanceNode.ts';

/** Commands of the machine that runs the test. */
const real = 'bash cat chmod echo grep install mkdir mv readlink rm seq sha256sum'.split(' ');

/** Bash code of simulated commands. All other commands succeed and do nothing. */
const standIns: Readonly<Record<string, string>> = {
  // Advances the simulated clock instead of sleeping.
  sleep: `read -r NOW < "$ROOT/clock"; echo $((NOW + $1)) > "$ROOT/clock"
    [ "$NOW" -lt "\${DISK_AT:-9999}" ] || touch "$ROOT/dev/sdf"
    [ -z "\${SHUTS_DOWN:-}" ] || kill -TERM "$PPID"`,
  // dnf ignores a repository that does not answer. The first installation can find rpm locked.
  dnf: `[ $(cat "$ROOT/clock") -ge "\${REPOSITORY_UP_AT:-0}" ] || { [ "$1" = repoquery ]; exit; }
    OFFERED="\${OFFERED:-nodejs22 nodejs24}"
    if [ "$1" = repoquery ]; then printf '%s-1:1.0-1.amzn2023.x86_64\\n' $OFFERED; exit; fi
    [ -z "\${RPM_LOCKED:-}" ] || [ -e "$ROOT/waited" ] || { touch "$ROOT/waited"; exit 1; }
    [[ "$OFFERED" == *"$3"* ]] && { [ -e "$ROOT/bin/node-\${3#nodejs}" ] || cp "$ROOT/real-node" "$ROOT/bin/node-\${3#nodejs}"; }`,
  // `synced` lists what a power cut would leave, and `unsynced` what it would cost the agent at its start.
  sync: `[ $# != 0 ] || (cd "$ROOT" && find etc usr var -type f -exec sha256sum {} + | sort > synced)`,
  systemctl: `[ "$1" != enable ] || (cd "$ROOT" && find etc usr var -type f -exec sha256sum {} + | sort | comm -23 - synced > unsynced)`,
  // The bucket has the release of the last deployment, and the one that members run, if the record has it.
  aws: `case "$1" in
    s3) SOURCE="$BUNDLE"; [ -z "\${RUNS:-}" ] || [[ "$*" != *"\${RUNS:0:16}.cjs"* ]] || SOURCE="$ROOT/runs.cjs"; cp "$SOURCE" "\${@: -1}" ;;
    dynamodb) echo "\${RUNS:-None}" ;;
    *) [ $(cat "$ROOT/clock") -ge "\${AWS_UP_AT:-0}" ] ;;
  esac`,
  blkid: '[ -e "$ROOT/formatted" ] && echo 0a1b-2c3d',
  'mkfs.xfs': '[ -z "${BROKEN_DISK:-}" ] && touch "$ROOT/formatted"',
  mountpoint: 'exit 1',
  id: 'exit 1',
  // The Node 18 of a private image.
  node: 'exit 1',
  ...Object.fromEntries(['mount', 'useradd', 'chown', 'chattr'].map((name) => [name, 'true'])),
};

export interface BootedInstance {
  readonly root: string;
  /** @param script of the instance, by default its user data */
  boot(
    variables?: Readonly<Record<string, string>>,
    script?: string,
  ): { readonly status: number | null; readonly said: string };
  /** `NAME ARGUMENTS` of each simulated command, in order. */
  calls(): readonly string[];
  clock(): number;
}

/**
 * @param userData the instance's script
 * @param assembly that contains the agent's bundle
 */
export function launchInstance(userData: string, assembly: string): BootedInstance {
  const root = newFolder();
  for (const folder of ['bin', 'dev', 'etc', 'usr/local/bin', 'etc/systemd/system', 'var/lib/cloud/data'])
    mkdirSync(join(root, folder), { recursive: true });
  const write = (path: string, text: string, mode = 0o644) => {
    writeFileSync(join(root, path), text);
    chmodSync(join(root, path), mode);
  };
  write('clock', '0\n');
  write('dev/sdf', '');
  write('etc/fstab', 'UUID=1 / xfs defaults 1 1\n');
  write('synced', '');
  write('var/lib/cloud/data/instance-id', 'i-0123456789abcdef0\n');
  write('real-node', `#!/bin/bash\nexec '${installInstanceNode()}' "$@"\n`, 0o755);
  // Moves each folder of an instance below the root.
  write(
    'user-data',
    userData.replaceAll(/(?<![\w.}/-])\/(?!dev\/null)(dev|etc|opt|usr\/local|var)\//g, `${root}/$1/`),
    0o755,
  );
  for (const name of real)
    symlinkSync(spawnSync('which', [name], { encoding: 'utf8' }).stdout.trim(), join(root, 'bin', name));
  const tools = 'PATH=/usr/bin:/bin\n';
  for (const [name, does] of Object.entries(standIns))
    write(`bin/${name}`, `#!/bin/bash\necho "${name} $*" >> "$ROOT/calls"\n${tools}${does}\n`, 0o755);
  const metadata = 'if [[ "$*" == */api/token ]]; then echo secret-token; else echo "${LIFECYCLE:-InService}"; fi';
  write('bin/curl', `#!/bin/bash\n${metadata}\n`, 0o755);
  const [bundle = ''] = readdirSync(assembly).filter((name) => /^asset\.[0-9a-f]+\.cjs$/.test(name));
  return {
    root,
    boot(variables = {}, script = join(root, 'user-data')) {
      const env = { PATH: join(root, 'bin'), ROOT: root, BUNDLE: join(assembly, bundle), ...variables };
      const { status, stdout, stderr } = spawnSync(script, { env, encoding: 'utf8' });
      return { status, said: `${stdout}${stderr}` };
    },
    calls: () => (existsSync(join(root, 'calls')) ? readFileSync(join(root, 'calls'), 'utf8').trim().split('\n') : []),
    clock: () => Number(readFileSync(join(root, 'clock'), 'utf8')),
  };
}

/** Replaces values that CloudFormation inserts by RESOLVED. */
export function userDataOf(template: { readonly UserData?: unknown }): string {
  const { 'Fn::Base64': script } = template.UserData as {
    'Fn::Base64': string | { 'Fn::Join': [string, unknown[]] };
  };
  if (typeof script === 'string') return script;
  return script['Fn::Join'][1].map((part) => (typeof part === 'string' ? part : 'RESOLVED')).join('');
}

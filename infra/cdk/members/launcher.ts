/** The script `etcd-agent`, with which systemd, Run Command and operators start the agent. */

import { trialSeconds } from '#model/record/agentRelease.ts';

export interface LauncherOptions {
  /** Node with its options. */
  readonly node: string;
  /** Bundle from the first boot. */
  readonly bundle: string;
  /** Folder of the releases that agents have installed later. */
  readonly releases: string;
  /** Lines that export environment variables. */
  readonly variables?: string;
  /** How long a new release may run without renaming `next.cjs`. */
  readonly killedAfterSeconds?: number;
}

/**
 * Returns the script. A new release has three attempts to rename `next.cjs` to `current.cjs`. The script kills a
 * release that hangs. Afterwards, the previous release starts again. An attempt that cannot be counted, as on a full
 * root volume, is not made.
 */
export function launcher({
  node,
  bundle,
  releases,
  variables = '',
  killedAfterSeconds = trialSeconds,
}: LauncherOptions): string {
  return `#!/bin/sh
${variables}RELEASES='${releases}'
BUNDLE='${bundle}'
[ -s "$RELEASES/current.cjs" ] && BUNDLE="$RELEASES/current.cjs"
if [ "$1" = run ] && [ -s "$RELEASES/next.cjs" ]; then
  if [ "$(cat "$RELEASES/tries" 2>/dev/null)" = xxx ]; then
    mv "$RELEASES/next.cjs" "$RELEASES/failed.cjs" && sync "$RELEASES"
  elif printf x >> "$RELEASES/tries" && sync "$RELEASES/tries" "$RELEASES"; then
    BUNDLE="$RELEASES/next.cjs"
    # $$ is the process id of the agent after exec. Another program may have it later.
    ({ timeout ${killedAfterSeconds} tail --pid=$$ -f /dev/null
      [ -f "$BUNDLE" ] && grep -qF "$BUNDLE" /proc/$$/cmdline && kill -9 $$; } > /dev/null 2>&1 &)
  fi
fi
exec ${node} "$BUNDLE" "$@"
`;
}

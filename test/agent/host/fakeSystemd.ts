/** Scripts in place of systemd, which run the unit in their folder. `npm test -- --host` has the real one. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemdUnit } from '../../../agent/host/systemdUnit.ts';
import { newFolder } from '../../folders.ts';

const systemctl = `#!/bin/bash
cd "\${0%/*}"
echo "systemctl $*" >> calls
[ ! -e broken ] || exit 1
setting() { sed -n "s/^$1=//p" loaded; }
state() { printf 'ActiveState=%s\\nExecMainPID=%s\\nExecMainCode=%s\\nExecMainStatus=%s\\nInvocationID=%s\\n' "$@" > state.new; mv state.new state; }
is() { grep -qs "^ActiveState=$1" state; }
signal() { ! is active || kill "-$1" "$(sed -n 's/^ExecMainPID=//p' state)"; }
stop() { signal TERM; while is active; do sleep 0.02; done; }
case "$1" in
  daemon-reload) cp etcd.service loaded ;;
  show) cat state ;;
  kill) signal KILL ;;
  stop) [ -e loaded ] || exit 5; stop ;;
  restart)
    stop
    PERMIT=$(setting ConditionPathExists)
    [ -z "$PERMIT" ] || [ -e "$PERMIT" ] || exit 0
    set -- $(setting ExecStart)
    [ -x "$1" ] || { state failed $$ 1 203 $$; echo 'Job failed' >&2; exit 1; }
    ( "$@" > journal.$$ 2>&1 & PID=$!
      state active $PID 0 0 $$
      wait $PID; CODE=$?
      if ((CODE > 128)); then state failed $PID 2 $((CODE - 128)) $$; else state failed $PID 1 $CODE $$; fi
    ) > /dev/null 2>&1 &
    until grep -q "^InvocationID=$$" state; do sleep 0.02; done ;;
esac
`;

const journalctl = `#!/bin/bash
[[ "$*" =~ --lines=([0-9]+).*_SYSTEMD_INVOCATION_ID=([0-9]+) ]] || exit 0
tail -n "\${BASH_REMATCH[1]}" "\${0%/*}/journal.\${BASH_REMATCH[2]}"
`;

const chown = '#!/bin/sh\necho "chown $*" >> "${0%/*}/calls"\n';

export function fakeSystemd() {
  const folder = newFolder();
  for (const [name, script] of Object.entries({ systemctl, journalctl, chown }))
    writeFileSync(join(folder, name), script, { mode: 0o755 });
  writeFileSync(join(folder, 'state'), 'ActiveState=inactive\n');
  const place = {
    unitFile: join(folder, 'etcd.service'),
    permit: join(folder, 'permit'),
    path: `${folder}:/usr/bin:/bin`,
  };
  return {
    folder,
    supervisor: () => systemdUnit(place),
    calls: () => readFileSync(join(folder, 'calls'), 'utf8').trim().split('\n'),
  };
}

/** Starts `etcd-appliance selftest` with a local AWS as its account. It inherits no other configuration of AWS. */

import { variablesOf } from '../../../../infra/local/account/account.ts';
import type { LocalAws } from '../../../../infra/local/aws/localAws.ts';
import { type Command, kill, startCommand } from '../../../cluster/support/commands.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';

/**
 * It leads a process group, as in a shell.
 * @param more variables; undefined removes one
 */
export function startSelftest(localAws: LocalAws, args: readonly string[], more: NodeJS.ProcessEnv = {}): Command {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(AWS|CDK)_|_proxy$/i.test(name));
  const env = { ...Object.fromEntries(inherited), ...variablesOf(localAws), ...more };
  const command = startCommand(process.execPath, ['infra/cli/selftest/command.ts', ...args], { env, detached: true });
  onTestFinished(() => kill(command.child));
  return command;
}

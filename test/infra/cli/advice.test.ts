/** Advice of the tasks, which name state machines and inputs, in the words of the command line. */
import { expect, test } from '@jest/globals';
import { inCommandWords } from '../../../infra/cli/operations/advice.ts';
import type { OperationName } from '../../../infra/cli/operations/table.ts';
import { errorText } from '../../../infra/cli/shared/exit.ts';

test.each<[OperationName | null, string, string]>([
  ['upgrade', 'start one with {"to": "X.Y.Z"}', 'start one with --to X.Y.Z'],
  ['upgrade', 'release the lock with {"action": "abandon"}', 'release the lock with --abandon'],
  ['upgrade', 'RecoverCluster with {"to": TIME} returns', "'recover --to TIME' returns"],
  ['upgrade', 'then start RollingUpgrade with "v2Keys": "delete"', "then run 'upgrade --v2-keys delete'"],
  ['recover', 'add "to" with a time, and "confirm"', 'add --to with a time'],
  ['recover', 'add "confirm": "orders"', 'add --confirm orders'],
  ['recover', 'then add "stopped": ["a", "b c"]', "then add --stopped 'a,b c'"],
  ['adopt', 'unless you add "emptyGroup": false.', 'unless you add --no-empty-group.'],
  ['backup', 'start TestRestore again', "run 'backup' again"],
  [null, 'Start the state machine RecoverCluster, first with {"dryRun": true}', "Run 'recover --dry-run'"],
  [null, 'Run MigrateToTls with {"to": "tls"}', "Run 'migrate tls --to tls'"],
  [
    null,
    'start MultiregionMigration with the action resume, rollBack or abandon',
    "run 'migrate regions' with --resume, --roll-back or --abandon",
  ],
])('%s: %s', (name, message, expected) =>
  expect(inCommandWords(message, name, (...words) => words.join(' '))).toBe(expected),
);

test.each([
  'Set "auth": true, or false to accept that',
  'set restoreFrom to {"cluster": "a", "to": "b"}',
  'start RecoverCluster with {"unknown": 1}',
  'RotateInstances has halted',
])('%s stays, because no option says that', (message) =>
  expect(inCommandWords(message, 'recover', () => 'command')).toBe(message),
);

test.each([
  ['the stack a cannot be read: Region is missing', '--region', 'Error'],
  ['Could not load credentials from any providers', '--profile', 'CredentialsProviderError'],
])('the error "%s" of the AWS SDK names %s', (message, option, name) =>
  expect(errorText(Object.assign(new Error(message), { name }))).toContain(option),
);

/** What to do instead of a command that other tools have, and this one lacks. Pure. */
import { commandLine } from './shared/options.ts';

const suggest = (command: string): string => `Did you mean '${commandLine(command)}'?`;

/** No form matches a valid command line. */
const alternatives: readonly (readonly [form: RegExp, advice: string])[] = [
  [/^(backups?|snapshots?|restore|recover) (list|ls|show)$/, suggest('backups')],
  [/^backups? (create|make|new|now)$/, suggest('backup')],
  [/^backups? restore$/, "The command 'restore' puts back keys, and 'recover' the whole cluster."],
  [/^snapshots? save$/, suggest('restore --snapshot etcd.db')],
  [/^users? (list|ls|show)$/, suggest('users')],
  [/^(users?|roles?) (add|create|grant|remove|delete|rm)$/, 'Change the setting users, and deploy: docs/users.md'],
  [/^auth (enable|disable|on|off)$/, 'Change the setting auth, and deploy: docs/users.md#turn-auth-on'],
  [/^(client-certificate|members?) (list|ls|show)$|^health( |$)/, suggest('status')],
  [/^(get|put|del|watch)( |$)/, `Run it with etcd's client: '${commandLine('etcdctl')}', and then the same words.`],
  [
    /^(upgrade )?(stop|cancel|abort)( |$)/,
    `To stop an operation, run its command with --stop, such as '${commandLine('upgrade')} --stop'.`,
  ],
  [/^unpause( |$)/, suggest('resume')],
  [/^deploy( |$)/, "Did you mean 'npx cdk deploy --all'?"],
  [/^destroy( |$)/, 'The CDK deletes a cluster: docs/deleting.md'],
];

/** @param words the first two of the command line */
export function findAlternative(words: string): string | undefined {
  return alternatives.find(([form]) => form.test(words))?.[1];
}

/** Short titles of problems and warnings, for the terminal and the page. Pure. */

import type { Heading } from '#model/reports/headings.ts';

/** Where the heading of the runbook does not explain itself. */
const problemTitles: Readonly<Partial<Record<Heading, string>>> = {
  'auth-waits': 'Auth is not on yet',
  'bootstrap-failed': 'Cluster not created',
  'cluster-dormant': 'Cluster has no members',
  'dead-member': 'Member without an instance',
  'dns-not-ours': 'DNS records of another owner',
  'load-balancer': 'Load balancer not updated',
  'lock-held': 'Lock not released',
  'no-space': 'Database full',
  'old-names': 'DNS names of the old cluster',
  paused: 'Automatic repairs paused',
  'processes-suspended': 'Auto Scaling processes suspended',
  'record-unreachable': 'DynamoDB table not reachable',
  'regions-halted': 'Region change halted',
  'remedy-waits': 'Automatic repair waits',
  'version-skew': 'Members run different releases',
};

/** By the page of the manual, if that is not the runbook. */
const warningTitles: Readonly<Record<string, string>> = {
  'docs/addresses.md#clients-that-follow-the-member-list': 'Members advertise no lasting names',
  'docs/adopting.md#afterwards': 'Members restart after the adoption',
  'docs/archive.md#gaps': 'Archive has gaps',
  'docs/archive.md#when-a-restore-has-succeeded': 'Last restore incomplete',
  'docs/backup-and-restore.md#clone-a-cluster': 'Clone has older data',
  'docs/certificates.md#replacing-the-authority': 'CA rotation unfinished',
  'docs/commands.md#survived-losses': 'Less redundancy than intended',
  'docs/database.md#comparisons': 'Data comparisons are costly',
  'docs/database.md#memory': 'Memory not tuned',
  'docs/maintenance.md#actions-in-the-ec2-console': 'Unused or unhealthy instance',
  'docs/sizing.md': 'Large backups',
  'docs/old-etcd.md#the-v2-api': 'The v2 API is off',
  'docs/users.md#after-auth-was-off': 'Users to review',
  'docs/users.md#limits': 'Limits of auth',
  'docs/users.md#turn-auth-on': 'Auth is still on',
};

/** Returns the heading of the runbook in words. That also works for a heading that only a later agent knows. */
export function titleOfProblem({ heading }: { readonly heading: string }): string {
  const words = heading.replaceAll('-', ' ').replaceAll(/\b(aws|dns|tls)\b/g, (word) => word.toUpperCase());
  return problemTitles[heading as Heading] ?? words.replace(/^(?!etcd\b)./, (first) => first.toUpperCase());
}

export function titleOfWarning({ page }: { readonly page: string }): string {
  return warningTitles[page] ?? titleOfProblem({ heading: page.slice(page.indexOf('#') + 1) });
}

/** `etcd-appliance client-certificate --revoke`: shows the certificates, asks, revokes them, and awaits the effect. */
import type { CertificateList, RevocationAnswer } from '../../../tasks/certificates/decide/revocation.ts';
import { type ClusterLocation, commandFor } from '../shared/clusterLocation.ts';
import { confirm } from '../shared/confirm.ts';
import { listLines, type Outcome, outcomeText, type Plan, planText } from '../shared/form.ts';
import { jsonText, print, say } from '../shared/invocation.ts';
import { type Outputs, output, withCluster } from '../shared/outputs.ts';
import { countText, table } from '../shared/text.ts';
import type { OpenMembers } from './awaitRefusal.ts';
import type { ClientCertificateOptions } from './options.ts';

/**
 * Prints the result, and returns the exit code.
 * @param target a serial, or the name of a client
 */
export function revoke({ of, yes, json }: ClientCertificateOptions, target: string): Promise<number> {
  return withCluster(of, async (outputs) => {
    const { requestRevocation } = await import('./ask.ts');
    const signer = output(outputs, 'CertificateSigner');
    const planned = await requestRevocation(signer, target, { dryRun: true });
    if (countOf(planned) > 0) {
      await requireEffect(outputs);
      say(planText(buildPlan(planned, target)));
      if (!yes) await confirm();
    }
    const answer = await requestRevocation(signer, target, { dryRun: false });
    const open = await (await import('./awaitRefusal.ts')).awaitRefusal(outputs);
    const text = json ? jsonText({ ...answer, ...open }) : outcomeText(buildOutcome(answer, open, of));
    return print(text, isEffective(open) ? 0 : 1);
  });
}

const countOf = ({ revoked, expiredCount }: RevocationAnswer): number => revoked.count + expiredCount;
const isEffective = ({ stillAccepting, unknown }: OpenMembers): boolean => stillAccepting.length + unknown.length === 0;

/** A member that does not answer is no reason to refuse: the others lock the key out. */
async function requireEffect(outputs: Outputs): Promise<void> {
  const { readStatus } = await import('../status/read/readStatus.ts');
  const { listIgnoringReasons } = await import('../status/problems/openAccess.ts');
  const reasons = listIgnoringReasons(await readStatus(outputs, { isBrief: true }));
  if (reasons.length > 0)
    throw new Error(
      `nothing was revoked, because the cluster would still serve that key: ${reasons.join('; ')}. Change that first, or replace the CA (docs/runbook.md#a-clients-key-is-lost)`,
    );
}

function buildPlan(answer: RevocationAnswer, target: string): Plan {
  const { revoked, expiredCount, kept } = answer;
  return {
    title: `revoke ${countText(countOf(answer), 'certificate')} for ${target}`,
    steps: [
      'The signer records them, and never certifies their keys again',
      'Each member refuses their new connections within a minute',
      'The members restart, one at a time, which ends their open connections',
    ],
    details: [
      ...tableLines('Revoked', revoked),
      ...(expiredCount > 0 ? [`Revoked too: ${countText(expiredCount, 'expired certificate')}`] : []),
      ...tableLines('Still valid', kept),
    ],
    changes: ['Every client that uses one of these certificates is locked out.'],
    lost: ['No data.'],
    undo: ['Not possible. Give such a client a new key: client-certificate --renew.'],
  };
}

function tableLines(title: string, { count, first }: CertificateList): readonly string[] {
  if (count === 0) return [`${title}: none`];
  const rows = first.map(({ name, serial, issuedAt = '-', notAfter }) => [name, serial, issuedAt, notAfter]);
  const more = count > first.length ? [`  and ${count - first.length} older ones`] : [];
  return [`${title}:`, ...table([['name', 'serial', 'issued', 'expires'], ...rows]), ...more];
}

function buildOutcome(answer: RevocationAnswer, open: OpenMembers, of: ClusterLocation): Outcome {
  const status = `  ${commandFor(of, 'status')}`;
  if (!isEffective(open))
    return {
      details: [
        ...listLines('These members still accept new connections of a revoked key:', open.stillAccepting),
        ...listLines('These have not confirmed the revocation, so a member may still accept the key:', open.unknown),
        'The agents keep applying the revocation. See docs/runbook.md#access-still-open, and:',
        status,
      ],
      result: 'Not effective yet: the revocation is recorded, but not every member is known to enforce it.',
    };
  if (countOf(answer) === 0) return { result: 'Nothing to do: those certificates are already revoked.' };
  return {
    details: [
      'Every member refuses new connections. Open ones end when the members restart, and until then this reports them:',
      status,
    ],
    result: `Revoked: ${countText(countOf(answer), 'certificate')}.`,
  };
}

/** `etcd-appliance client-certificate --revoke`: shows the certificates, asks, and revokes them. */
import type { CertificateList, RevocationAnswer } from '../../../tasks/certificates/decide/revocation.ts';
import { type ClusterLocation, commandFor } from '../shared/clusterLocation.ts';
import { confirm } from '../shared/confirm.ts';
import { outcomeText, type Plan, planText } from '../shared/form.ts';
import { jsonText, say } from '../shared/invocation.ts';
import { type Outputs, output, withCluster } from '../shared/outputs.ts';
import { countText, table } from '../shared/text.ts';
import type { ClientCertificateOptions } from './options.ts';

/**
 * Returns the text to print.
 * @param target a serial, or the name of a client
 */
export function revoke({ of, yes, json }: ClientCertificateOptions, target: string): Promise<string> {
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
    return json ? jsonText(answer) : describeOutcome(answer, of);
  });
}

const countOf = ({ revoked, expiredCount }: RevocationAnswer): number => revoked.count + expiredCount;

/** A member that does not answer is no reason to wait: it reads the list when it starts, and `status` judges it then. */
async function requireEffect(outputs: Outputs): Promise<void> {
  const { readStatus } = await import('../status/read/readStatus.ts');
  const { listIgnoringReasons } = await import('../status/problems/openAccess.ts');
  const reasons = listIgnoringReasons(await readStatus(outputs, { isBrief: true }));
  if (reasons.length > 0)
    throw new Error(
      `nothing was revoked, because the cluster would still serve that key: ${reasons.join('; ')}. Change that first, or replace the certificate authority (docs/runbook.md#a-clients-key-is-lost)`,
    );
}

function buildPlan(answer: RevocationAnswer, target: string): Plan {
  const { revoked, expiredCount, kept } = answer;
  return {
    title: `revoke ${countText(countOf(answer), 'certificate')} for ${target}`,
    steps: [
      'The signer records them, and never certifies their keys again',
      'Each member refuses them, and restarts to end their open connections, one member at a time',
    ],
    details: [
      ...listLines('Revoked', revoked),
      ...(expiredCount > 0 ? [`Revoked too: ${countText(expiredCount, 'expired certificate')}`] : []),
      ...listLines('Still valid', kept),
    ],
    changes: ['Every client that uses one of these certificates is locked out.'],
    lost: ['No data.'],
    undo: ['Not possible. Give such a client a new key: client-certificate --renew.'],
  };
}

function listLines(title: string, { count, first }: CertificateList): readonly string[] {
  if (count === 0) return [`${title}: none`];
  const rows = first.map(({ name, serial, issuedAt = '-', notAfter }) => [name, serial, issuedAt, notAfter]);
  const more = count > first.length ? [`  and ${count - first.length} older ones`] : [];
  return [`${title}:`, ...table([['name', 'serial', 'issued', 'expires'], ...rows]), ...more];
}

function describeOutcome(answer: RevocationAnswer, of: ClusterLocation): string {
  if (countOf(answer) === 0) return outcomeText({ result: 'Nothing to do: those certificates are already revoked.' });
  return outcomeText({
    details: [
      'The members now restart. Until all have, this command says what is still open:',
      `  ${commandFor(of, 'status')}`,
    ],
    result: `Revoked: ${countText(countOf(answer), 'certificate')}.`,
  });
}

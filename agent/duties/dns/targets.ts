/** Keeps the targets of the load balancer up to date, together with the DNS records. */

import { decideDrainStep, planTargetChanges } from '#model/dns/targets.ts';
import { createTargetGroup } from '../../clients/aws/targetGroup.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { Dns, ReconcileFacts } from '../runtime/services/dns.ts';
import { lookAgainMs } from './readPace.ts';

/**
 * A deregistration resets the connections of the member's clients, so one missed probe must not cause it. A member that
 * stops deregisters itself at once.
 */
const unwantedForMs = 30_000;

export function withTargets(dns: Dns, { identity: { address }, aws, log, reports, clock }: AgentBasics): Dns {
  const nowMs = clock.monotonicMs;
  let checked: { readonly members: string; readonly atMs: number } | null = null;
  let unwantedSince = new Map<string, number>();

  async function reconcileTargets({ targetGroupArn, members }: ReconcileFacts): Promise<void> {
    const text = JSON.stringify(members);
    if (targetGroupArn === undefined || (text === checked?.members && nowMs() - checked.atMs < lookAgainMs)) return;
    const group = createTargetGroup(aws, targetGroupArn);
    const { register, deregister: unwanted } = planTargetChanges(members, await group.targets());
    const before = checked !== null && nowMs() - checked.atMs < unwantedForMs ? unwantedSince : null;
    unwantedSince = new Map(unwanted.map((target) => [target, before?.get(target) ?? nowMs()]));
    const deregister = unwanted.filter((target) => nowMs() - (unwantedSince.get(target) ?? 0) >= unwantedForMs);
    await group.register(register);
    await group.deregister(deregister);
    checked = { members: text, atMs: nowMs() };
    if (register.length + deregister.length > 0) log('targets changed', { register, deregister });
  }

  function report(error: Error): void {
    const message = describeError(error);
    const text = `the targets of the load balancer are not up to date: ${message}`;
    reports.set('targets', [{ text, heading: 'load-balancer', code: 'namesNotUpdated' }], 2 * lookAgainMs);
  }

  return {
    async reconcile(facts) {
      const [state] = await Promise.all([dns.reconcile(facts), reconcileTargets(facts).catch(report)]);
      return state;
    },
    async drainTarget(targetGroupArn) {
      const group = createTargetGroup(aws, targetGroupArn);
      const step = decideDrainStep(address, await group.targets());
      if (step === 'deregister') await group.deregister([address]);
      return step === 'done';
    },
  };
}

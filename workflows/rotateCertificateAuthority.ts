/**
 * RotateCertificateAuthority replaces the cluster's CA. It can roll back while members trust both authorities.
 *
 *   Receive the request -> Check the request -> Read the authorities -> Plan the rotation -> Dry run only?
 *     yes -> Nothing changed
 *     no -> Take the operation lock -> Rotate or abandon?
 *   Rotate or abandon?
 *     rotate -> Trust both authorities
 *     abandon -> Release the lock of the abandoned rotation -> Rotation abandoned
 *   Trust both authorities -> Make every member trust both authorities [reconfigureMembers.ts]
 *     -> Sign with the target authority -> Clients trust the target authority?
 *       no -> List the clients that do not trust both authorities -> Release the lock until clients are ready
 *       yes -> Renew every member certificate with the target authority -> Trust only the target authority
 *   Trust only the target authority -> Clients use only the target authority?
 *     no -> List the clients with certificates of the other authority -> Release the lock until clients are ready
 *       -> Waiting for clients
 *     yes -> Remove the other authority from every member -> Release the lock -> Certificate authority rotated
 *
 *   a failure before the lock -> Explain the refusal ... Authority rotation refused [parts/underLock.ts]
 *   a failure under the lock -> Explain the failure -> Rotation halted with the lock held
 *
 * The certificate signer moves the authorities, because only it may write which ones are trusted. ReconfigureMembers
 * moves the members. Both are idempotent, so a new execution resumes the rotation. Between two steps, all members trust
 * the certificates of all others.
 */
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import { Choice, Condition, type IChainable, JsonPath, Pass, Succeed } from 'aws-cdk-lib/aws-stepfunctions';
import type { ClusterTimes } from '#model/rules/deadlines.ts';
import { haltWithLock, leaseSeconds, releaseLock, token, underLock } from './parts/underLock.ts';
import { longestReconfigurationSeconds, type Reconfiguration, reconfigureStep } from './reconfigureMembers.ts';
import { otherwiseMeans, yes } from './states/choices.ts';
import { execution, type MachineScope, step } from './states/step.ts';

/** Trust both authorities, use certificates of the target one, remove the other. */
const reconfigurations = 3;
const otherTasksSeconds = 3_600;

/** Returns the timeout of the whole machine in seconds. It exceeds the sum of all steps. */
export function longestAuthorityRotationSeconds(props: ClusterTimes): number {
  return reconfigurations * longestReconfigurationSeconds(props) + otherTasksSeconds;
}

const holder = { execution, token, leaseSeconds } as const;
const after = '$.after';

/** Returns the definition of the state machine. */
export function rotateCertificateAuthority(
  machine: MachineScope,
  { signer: lambda, ...props }: Reconfiguration & { readonly signer: IFunction },
): IChainable {
  const { scope } = machine;
  const signer = { ...machine, lambda };
  const check = step(machine, 'Check the request', 'checkAuthorityRotation', { request: '$.input' }, '$.request');
  const ask = step(signer, 'Read the authorities', 'readAuthorities', {}, '$.authorities');
  const plan = step(
    machine,
    'Plan the rotation',
    'planAuthorityRotation',
    { execution, request: '$.request', authorities: '$.authorities' },
    '$.plan',
  );
  const rotateOrAbandon = new Choice(scope, 'Rotate or abandon?', otherwiseMeans('rotate'));
  const move = { ...holder, generation: '$.plan.wanted' } as const;
  const trust = step(signer, 'Trust both authorities', 'moveAuthority', { ...move, step: 'trust', when: 'now' }, after);
  const trusting = reconfigureStep(
    machine,
    'Make every member trust both authorities',
    'trust-both-authorities',
    props,
    wanted(''),
  );
  const sign = step(
    signer,
    'Sign with the target authority',
    'moveAuthority',
    { ...move, step: 'sign', when: '$.request.sign' },
    after,
  );
  const issuer = JsonPath.stringAt(`${after}.issuer`);
  const doClientsTrustTarget = new Choice(scope, 'Clients trust the target authority?');
  const showing = reconfigureStep(
    machine,
    'Renew every member certificate with the target authority',
    'renew-member-certificates',
    props,
    wanted(issuer),
  );
  const drop = step(
    signer,
    'Trust only the target authority',
    'moveAuthority',
    { ...move, step: 'trustOnly', when: '$.request.drop' },
    after,
  );
  const doClientsUseOnlyTarget = new Choice(scope, 'Clients use only the target authority?');
  const forgetting = reconfigureStep(
    machine,
    'Remove the other authority from every member',
    'remove-other-authority',
    props,
    wanted(issuer),
  );
  const release = releaseLock(machine, 'Release the lock');
  const rotated = new Succeed(scope, 'Certificate authority rotated', { outputPath: after });
  const unknown = outputWhatItWaitsFor(scope, 'List the clients that do not trust both authorities', awareness);
  const inUse = outputWhatItWaitsFor(scope, 'List the clients with certificates of the other authority', renewal);
  const releaseMeanwhile = releaseLock(machine, 'Release the lock until clients are ready');
  const waiting = new Succeed(scope, 'Waiting for clients', { outputPath: '$.waiting' });
  const releaseAbandoned = releaseLock(machine, 'Release the lock of the abandoned rotation');
  const abandoned = new Succeed(scope, 'Rotation abandoned', { outputPath: '$.plan' });

  const isMoved = Condition.stringEquals(`${after}.verdict`, 'moved');
  rotateOrAbandon
    .when(Condition.stringEquals('$.request.action', 'abandon'), releaseAbandoned, { comment: 'abandon' })
    .otherwise(trust);
  trust.next(trusting).next(sign);
  sign.next(doClientsTrustTarget.when(isMoved, showing, yes).otherwise(unknown));
  showing.next(drop);
  drop.next(doClientsUseOnlyTarget.when(isMoved, forgetting, yes).otherwise(inUse));
  forgetting.next(release).next(rotated);
  unknown.next(releaseMeanwhile);
  inUse.next(releaseMeanwhile).next(waiting);
  releaseAbandoned.next(abandoned);

  return underLock(machine, {
    purpose: 'RotateCertificateAuthority',
    leaseSeconds,
    allowsJoining: false,
    checks: [check, ask, plan],
    work: rotateOrAbandon,
    afterFailure: haltWithLock(
      machine,
      'Rotation halted with the lock held',
      'RotateCertificateAuthority',
      'authority-rotation-halted',
    ),
  });
}

/** @param issuer of the certificates that members use; empty: any */
const wanted = (issuer: string) => ({ transport: 'tls', trusted: JsonPath.objectAt(`${after}.trusted`), issuer });

const awareness =
  'These client certificates were issued without the new CA certificate. Give every client the "certificates" of this output as its CA file, or wait until these certificates have expired.';
const renewal =
  'These client certificates were signed by the CA to be removed. Issue every client a new one, or wait until these certificates have expired.';

/** Returns a state that outputs what the operator has to do before the next execution. */
function outputWhatItWaitsFor(scope: MachineScope['scope'], state: string, what: string): Pass {
  return new Pass(scope, state, {
    parameters: {
      waitsFor: what,
      ways: JsonPath.objectAt(`${after}.ways`),
      clients: JsonPath.objectAt(`${after}.clients`),
      certificates: JsonPath.stringAt(`${after}.certificates`),
    },
    resultPath: '$.waiting',
  });
}

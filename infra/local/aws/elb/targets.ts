/** The states of a load balancer's targets. */
import { connect } from 'node:net';

export interface Target {
  readonly address: string;
  /** Epoch milliseconds. */
  readonly registeredAtMs: number;
  readonly deregisteredAtMs?: number;
}

export interface TargetGroup {
  readonly arn: string;
  readonly port: number;
  /** Time in which a new target passes its health checks. */
  readonly initialMs: number;
  readonly delayMs: number;
  readonly terminatesConnections: boolean;
  readonly targets: readonly Target[];
}

/**
 * A target drains for at least this long whatever the deregistration delay, and gets new connections meanwhile (public
 * reports: aws-load-balancer-controller issues 2366 and 3270, containers-roadmap issue 470).
 */
const leastDrainMs = 120_000;

export type TargetState = 'initial' | 'healthy' | 'unhealthy' | 'draining' | 'unused';

/** @param answers whether the target passed its last health check */
export function stateOf(target: Target, group: TargetGroup, answers: boolean, nowMs: number): TargetState {
  const { registeredAtMs, deregisteredAtMs } = target;
  if (deregisteredAtMs !== undefined)
    return nowMs - deregisteredAtMs < Math.max(group.delayMs, leastDrainMs) ? 'draining' : 'unused';
  if (nowMs - registeredAtMs < group.initialMs) return 'initial';
  return answers ? 'healthy' : 'unhealthy';
}

/** A TCP health check. */
export function accepts(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port, timeout: 2_000 });
  return new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true));
    socket.once('error', () => resolve(false)).once('timeout', () => resolve(false));
  }).finally(() => socket.destroy());
}

import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  actionOf,
  afterHeartbeat,
  deadlineOf,
  type HookInput,
  hookFrom,
  type LifecycleHook,
} from '../../../../../infra/local/aws/autoscaling/hooks.ts';
import { forAll } from '../../../../forAll.ts';

const hook: LifecycleHook = {
  name: 'leave',
  group: 'members',
  heartbeatTimeoutSeconds: 900,
  defaultResult: 'CONTINUE',
};
const input: HookInput = {
  LifecycleHookName: 'leave',
  LifecycleTransition: 'autoscaling:EC2_INSTANCE_TERMINATING',
};

describe('a hook', () => {
  test('has the defaults of AWS: one hour, then ABANDON', () => {
    expect(hookFrom(input, 'members')).toEqual({ ...hook, heartbeatTimeoutSeconds: 3_600, defaultResult: 'ABANDON' });
  });

  test.each<[HookInput, string]>([
    [{ HeartbeatTimeout: '29' }, "HeartbeatTimeout is '29'; allowed: 30 to 7200"],
    [{ DefaultResult: 'RETRY' }, 'allowed: CONTINUE, ABANDON'],
    [{ LifecycleTransition: 'autoscaling:EC2_INSTANCE_LAUNCHING' }, 'allowed: autoscaling:EC2_INSTANCE_TERMINATING'],
    [{ NotificationTargetARN: 'arn:aws:sns:a:b:c' }, 'the local AWS sends no notifications'],
  ])('with %j is refused', (wrong, message) => {
    expect(() => hookFrom({ ...input, ...wrong }, 'members')).toThrow(message);
  });
});

test('heartbeats extend the deadline of an action, at most to 100 timeouts or 48 hours', () => {
  const someHook = fc
    .integer({ min: 30, max: 7_200 })
    .map((heartbeatTimeoutSeconds) => ({ ...hook, heartbeatTimeoutSeconds }));
  forAll(someHook, fc.array(fc.integer({ min: 0, max: 7_200_000 }), { maxLength: 200 }), (given, pauses) => {
    let nowMs = 1_000_000;
    let action = actionOf(given, 'i-1', 'token', nowMs);
    const last = nowMs + Math.min(100 * given.heartbeatTimeoutSeconds, 172_800) * 1000;
    for (const pauseMs of pauses) {
      nowMs += pauseMs;
      const before = deadlineOf(action);
      action = afterHeartbeat(action, nowMs);
      expect(deadlineOf(action)).toBe(Math.min(last, nowMs + given.heartbeatTimeoutSeconds * 1000));
      expect(deadlineOf(action)).toBeGreaterThanOrEqual(before);
    }
  });
});

import type { Aws } from '../../../agent/clients/aws/aws.ts';
import type { LeavingContext } from '../../../agent/duties/runtime/context.ts';
import { createReports } from '../../../agent/duties/runtime/reports.ts';
import { etcdOverHttp } from '../../../agent/duties/runtime/view/etcdAccess.ts';
import { systemClock } from '../../../agent/host/clock.ts';
import { type Partly, partly } from '../../partly.ts';
import { interventionsWith } from './interventionsWith.ts';

/**
 * The context of a duty, with the parts that a test gives. The clock, the access to etcd and the brakes are real unless
 * given. A supervisor with this context accepts stops without their checks, so that a test can request them directly.
 */
export function contextWith(given: Partly<LeavingContext>): LeavingContext {
  const { pause, interventions } = interventionsWith(given);
  return partly({
    pause,
    interventions: { ...interventions, admitStop() {} },
    log() {},
    enter() {},
    async flushLogs() {},
    reports: createReports(),
    memoryBytes: 8 * 1024 ** 3,
    ...given,
    tuning: { sharedLoad: () => ({}), awaitsEndOfBurst: () => false, getCatchUpChange: () => null, ...given.tuning },
    clock: { ...systemClock, ...given.clock },
    etcd: { ...etcdOverHttp, ...given.etcd },
  });
}

/** AWS with one fake for all operations. The type of an answer depends on the operation, so it is not checked. */
export function awsAnswering(call: (service: string, operation: string, input: object) => Promise<unknown>): Aws {
  return { call, pages: call } as Aws;
}

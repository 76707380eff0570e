import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SFNClient } from '@aws-sdk/client-sfn';
import { latestPatch } from '#model/versions/minors.ts';
import { followExecution } from '../../../infra/cli/executions/follow.ts';
import { type LocalAws, openLocalAws } from '../../../infra/local/aws/localAws.ts';
import { type Prepared, prepareCluster } from '../../../infra/local/start/deploy.ts';
import { sdkOptions } from './cluster.ts';

/** A local AWS without a stack, for tests of the deployment itself. */
export interface SeparateAws {
  readonly localAws: LocalAws;
  readonly prepared: Prepared;
  readonly states: SFNClient;
  /** Returns the log of the local AWS. */
  log(): string;
  /** Waits for the end of the execution that a deployment with these outputs started. */
  firstEnd(outputs?: Readonly<Record<string, string>>): ReturnType<typeof followExecution>;
  close(): Promise<void>;
}

/** @param settings default: three members with plain HTTP */
export async function openSeparateAws(
  settings: Readonly<Record<string, unknown>> = { tls: false },
): Promise<SeparateAws> {
  const folder = mkdtempSync(join(tmpdir(), 'own-home-'));
  const prepared = await prepareCluster({ etcd: latestPatch('3.5') }, { recordTtlSeconds: 1, ...settings });
  const localAws = await openLocalAws({ folder });
  const states = new SFNClient(sdkOptions(localAws));
  const pause = () => new Promise<void>((resolve) => setTimeout(resolve, 250));
  return {
    localAws,
    prepared,
    states,
    log: () => readFileSync(join(folder, 'aws.log'), 'utf8'),
    firstEnd: ({ FirstExecutionArn = '' } = {}) => followExecution(states, FirstExecutionArn, () => {}, pause),
    async close() {
      states.destroy();
      await localAws.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

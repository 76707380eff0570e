/**
 * What the contract tests call: the local AWS, and in `npm test -- --all` also moto, whose responses must be the same.
 */

import { afterAll, beforeAll, describe } from '@jest/globals';
import { type Aws, createAws } from '../../../../../agent/clients/aws/aws.ts';
import type { Metadata } from '../../../../../agent/clients/aws/metadata.ts';
import type { LocalAws } from '../../../../../infra/local/aws/localAws.ts';
import { isAll } from '../../../../inAll.ts';
import { startMoto } from '../../../../moto.ts';
import { type ClientConfiguration, TestAws } from '../testAws.ts';

export interface Target {
  readonly client: ClientConfiguration;
  /** Absent in moto. */
  readonly localAws: LocalAws;
  close(): Promise<void>;
}

/**
 * `describe` for each target. The target can only be used within the tests.
 * @param tests with `isMoto` for behaviour in which moto is known to differ from AWS
 */
export function describeTargets(title: string, tests: (target: Target, isMoto: boolean) => void): void {
  const names = ['the local AWS', ...(isAll ? ['moto'] : [])];
  describe.each(names)(`${title}: %s`, (name) => {
    const isMoto = name === 'moto';
    const target = {} as Target;
    beforeAll(async () => void Object.assign(target, await (isMoto ? openMoto() : openOwn())));
    afterAll(() => target.close());
    tests(target, isMoto);
  });
}

async function openOwn(): Promise<Target> {
  const aws = await new TestAws().open();
  return { localAws: aws.localAws, client: aws.client(), close: () => aws.close() };
}

async function openMoto(): Promise<Omit<Target, 'localAws'>> {
  const moto = await startMoto();
  const credentials = { accessKeyId: 'AKIAIOSFODNN7EXAMPLE', secretAccessKey: 'none' };
  return {
    client: { endpoint: moto.endpoint, region: 'eu-west-1', credentials, maxAttempts: 1 },
    close: () => moto.stop(),
  };
}

/** Returns an agent's client for the target. The instance's clock is one hour off when the agent starts. */
export function agentOf({ client }: Target, partBytes?: number): Aws {
  const metadata: Metadata = {
    identity: () => Promise.reject(new Error('not used')),
    credentials: async () => ({ ...client.credentials, sessionToken: 'none' }),
    targetLifecycleState: async () => null,
  };
  const real = Date.now;
  Date.now = () => real() - 3_600_000;
  const aws = createAws(metadata, client.region, client.endpoint, partBytes);
  Date.now = real;
  return aws;
}

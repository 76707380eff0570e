/** Connects and disconnects two regions with the tasks' SDK clients, against the local EC2 and Route 53. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, jest, test } from '@jest/globals';
import type { Pair } from '../../../tasks/deploy/connection.ts';
import * as tasks from '../../../tasks/deploy/connection.ts';
import { fakeOnly, pass, skipPauses } from '../../fakes/time.ts';
import { openTasksAws, type TasksAws } from '../localTasks.ts';

let aws: TasksAws;
beforeAll(async () => {
  aws = await openTasksAws();
  await aws.localAws.region('eu-central-1');
});
afterAll(() => aws.close());
beforeEach(() => {
  fakeOnly(['Date']);
  skipPauses(pass);
});
afterEach(() => void jest.useRealTimers());

describe('disconnecting', () => {
  /** Creates a zone that is associated with a deleted VPC. */
  function pairWithZone(callerReference: string): Pair & { readonly hostedZoneId: string } {
    const vpcs = [
      { VPCId: 'vpc-home', VPCRegion: 'eu-west-1' as const },
      { VPCId: 'vpc-gone', VPCRegion: 'eu-central-1' as const },
    ];
    const { id } = aws.localAws.services.route53.zones.create({ name: 'etcd.internal', callerReference, vpcs });
    return {
      cluster: 'etcd',
      regions: ['eu-west-1', 'eu-central-1'],
      vpcIds: [null, 'vpc-gone'],
      blocks: [['10.42.3.0/24'], ['10.43.3.0/24']],
      hostedZoneId: id,
    };
  }
  const answerWith = (code: string) =>
    aws.localAws.services.disturbances.add({
      kind: 'error',
      service: 'route53',
      operation: 'DisassociateVPCFromHostedZone',
      code,
      statusCode: 400,
    });

  test('removes the zone from the VPC', async () => {
    const pair = pairWithZone('there');
    await tasks.disconnect(pair);
    const zone = aws.localAws.services.route53.zones.get(pair.hostedZoneId);
    expect(zone.vpcs.map(({ VPCId }) => VPCId)).toEqual(['vpc-home']);
  });

  test("keeps the operator's zone in the operator's VPC", async () => {
    const pair = { ...pairWithZone('of the operator'), zoneStays: true };
    await tasks.disconnect(pair);
    await tasks.dissociate(pair);
    expect(aws.localAws.services.route53.zones.get(pair.hostedZoneId).vpcs).toHaveLength(2);
  });

  test('succeeds if Route 53 reports that the VPC does not exist, although it still lists it', async () => {
    const refused = answerWith('InvalidVPCId');
    await tasks.disconnect(pairWithZone('gone'));
    expect(refused.applied).toBe(1);
    refused.remove();
  });

  test('fails if Route 53 rejects it', async () => {
    const refused = answerWith('AccessDenied');
    await expect(tasks.disconnect(pairWithZone('refused'))).rejects.toThrow(
      expect.objectContaining({ name: 'AccessDenied' }),
    );
    refused.remove();
  });
});

import { describe, expect, test } from '@jest/globals';
import type { PeeringCall } from '../../../../tasks/cluster/decide/peering.ts';
import { meaningOf } from '../../../../tasks/deploy/decide/peeringErrors.ts';

const calls: readonly PeeringCall['call'][] = [
  ...(['requestConnection', 'acceptConnection', 'deleteConnection', 'associateZone', 'disassociateZone'] as const),
  ...(['createRoute', 'replaceRoute', 'deleteRoute'] as const),
];

describe('an error of AWS', () => {
  test.each(calls)('%s: a missing VPC fails it, unless the zone was to be disassociated from it', (call) => {
    expect(meaningOf({ call }, 'InvalidVPCId')).toBe(call === 'disassociateZone' ? 'gone' : 'failed');
  });

  test.each(calls)('%s: a transient error is retried, and any other one fails it', (call) => {
    for (const error of ['InvalidVpcPeeringConnectionID.NotFound', 'RouteAlreadyExists', 'PriorRequestNotComplete'])
      expect(meaningOf({ call }, error)).toBe('again');
    for (const error of ['UnauthorizedOperation', 'AccessDenied', 'LastVPCAssociation', ''])
      expect(meaningOf({ call }, error)).toBe('failed');
  });
});

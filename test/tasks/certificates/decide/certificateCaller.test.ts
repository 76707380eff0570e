import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { judgeCaller } from '../../../../tasks/certificates/decide/certificateCaller.ts';
import { forAll } from '../../../forAll.ts';

const role = 'arn:aws:sts::123456789012:assumed-role/etcd-etcd-MemberRole1A2B';
const id = 'i-0123456789abcdef0';

describe('the caller that requests certificates', () => {
  test.each([id, 'i-01234567'])('is the instance %s in the session name of the role', (instanceId) => {
    expect(judgeCaller(`${role}/${instanceId}`, [role])).toEqual({ instanceId });
  });

  test.each([
    ['nothing', '', 'not a role session'],
    ['a user', 'arn:aws:iam::123456789012:user/operator', 'not a role session'],
    ['a user named like it', `arn:aws:iam::123456789012:user/${id}`, 'not a role session'],
    ['a federated user', `arn:aws:sts::123456789012:federated-user/${id}`, 'not a role session'],
    ['the account', 'arn:aws:iam::123456789012:root', 'not a role session'],
    ['the role itself', 'arn:aws:iam::123456789012:role/etcd-etcd-MemberRole1A2B', 'not a role session'],
    ['another account', `arn:aws:sts::210987654321:assumed-role/etcd-etcd-MemberRole1A2B/${id}`, 'another account'],
    [
      'another partition',
      `arn:aws-cn:sts::123456789012:assumed-role/etcd-etcd-MemberRole1A2B/${id}`,
      'another account',
    ],
    ['another role', `arn:aws:sts::123456789012:assumed-role/etcd-other-MemberRole1A2B/${id}`, 'role is not'],
    ['a role that begins like it', `${role}3C/${id}`, 'role is not'],
    ['a role with different capital letters', `${role.replace('Member', 'member')}/${id}`, 'role is not'],
    ['a session that is no instance', `${role}/SignCertificates`, 'does not belong to an instance'],
    ['a session with more than an id', `${role}/${id}.x`, 'does not belong to an instance'],
    ['an id that is too long', `${role}/i-0123456789abcdef012`, 'does not belong to an instance'],
    ['an id in upper case', `${role}/i-0123456789ABCDEF0`, 'does not belong to an instance'],
    ['a path after the session', `${role}/${id}/${id}`, 'not a role session'],
    ['a line break after it', `${role}/${id}\n`, 'not a role session'],
  ])('is rejected if it is %s', (_what, arn, why) => {
    expect(judgeCaller(arn, [role])).toEqual({ refused: 'wrongCaller', why: expect.stringContaining(why) });
  });

  test('is the instance in the ARN, or rejected, for any ARN', () => {
    const part = fc.constantFrom('arn', 'aws', 'sts', 'iam', '', '123456789012', 'assumed-role/x', id, `x/${id}`, '/');
    const arn = fc.oneof(
      fc.string(),
      fc.array(part).map((parts) => parts.join(':')),
      fc.constant(`${role}/${id}`),
    );
    forAll(arn, (given) => {
      const judged = judgeCaller(given, [role]);
      if ('instanceId' in judged) expect(given).toBe(`${role}/${judged.instanceId}`);
    });
  });

  test('may be an instance of either region', () => {
    const roles = ['eu-west-1', 'eu-central-1'].map(
      (region) => `arn:aws:sts::123456789012:assumed-role/etcd-etcd-members-${region}`,
    );
    for (const one of roles) expect(judgeCaller(`${one}/${id}`, roles)).toEqual({ instanceId: id });
    const third = 'arn:aws:sts::123456789012:assumed-role/etcd-etcd-members-eu-north-1';
    expect(judgeCaller(`${third}/${id}`, roles)).toMatchObject({ refused: 'wrongCaller' });
  });

  test('is an error if the deployment names no role', () => {
    expect(() => judgeCaller(`${role}/${id}`, ['MemberRole'])).toThrow('not the ARN of an assumed role');
  });
});

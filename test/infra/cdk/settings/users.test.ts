import { expect, test } from '@jest/globals';
import { parseSettings } from '../../../../infra/cdk/settings/settings.ts';

test('users are taken as they are written, and absent ones stay absent', () => {
  const users = {
    shop: { readWrite: ['/shop/', '/läden/'], read: ['/config/'] },
    'kube.one': { root: true },
    toString: { gateway: true },
  };
  expect(parseSettings({ users, auth: false })).toMatchObject({ users, auth: false });
  const { users: none, auth } = parseSettings({});
  expect([none, auth]).toEqual([undefined, undefined]);
});

test.each<[string, string]>([
  ['["shop"]', 'users is ["shop"]; allowed: an object with'],
  ['"shop"', 'users is "shop"; allowed: an object with'],
  ['null', 'users is null; allowed: an object with'],
  ['{"shop": []}', 'users is {"shop":[]}; allowed: an object with'],
  ['{"shop": "/shop/"}', 'users.shop must be an object'],
  ['{"shop": {"keys": []}}', 'users.shop.keys is not a setting; allowed: read, readWrite, root, gateway'],
  ['{"shop": {"read": "/shop/"}}', 'users.shop.read is "/shop/"; allowed: a list of prefixes'],
  ['{"shop": {"read": [""]}}', 'users.shop.read.0 is ""; allowed: the start of keys'],
  ['{"shop": {"readWrite": ["\\ud800"]}}', 'users.shop.readWrite.0 is'],
  ['{"shop": {"root": "yes"}}', 'users.shop.root is "yes"; allowed: true or false'],
  ['{"my shop": {}}', 'users.my shop is "my shop"; allowed: up to 64 letters'],
  ['{"root": {}}', 'users.root is "root"'],
  ['{"etcd-appliance-agent": {}}', 'users.etcd-appliance-agent is'],
  ['{"constructor": {}}', 'not root, constructor'],
  ['{"__proto__": {}}', 'allowed: names of up to 64 letters'],
])('the users %s are refused', (json, text) => {
  expect(() => parseSettings({ users: JSON.parse(json) })).toThrow(text);
});

/** Whether a member's instance is gone. The AWS API of each region does not know instances of the other region. */

import { describe, expect, jest, test } from '@jest/globals';
import type { AutoScalingGroup, Ec2Instance, Instances } from '../../../../../agent/clients/aws/group.ts';
import type { ClusterRecord } from '../../../../../agent/clients/aws/record.ts';
import { createMemberPlaces } from '../../../../../agent/duties/runtime/view/memberPlaces.ts';
import type { RegionView } from '../../../../../agent/duties/runtime/view/regionViews.ts';
import { partly } from '../../../../partly.ts';

const [home, away] = ['eu-west-1', 'eu-central-1'];

interface There {
  /** Lifecycle state by id, as the group returns it. */
  readonly group?: Readonly<Record<string, string>>;
  /** State by id, as the list of instances returns it. */
  readonly listed?: Readonly<Record<string, string>>;
  /** State by id, as a request by id returns it. */
  readonly byId?: Readonly<Record<string, string>>;
  readonly silent?: boolean;
  /** Whether only requests by id fail. */
  readonly throttled?: boolean;
}

const instance = (region: string, instanceId: string, state: string): Ec2Instance => ({
  instanceId,
  state,
  address: '',
  zone: `${region}a`,
});

function view(region: string, { group = {}, listed = {}, silent = false }: There): RegionView {
  if (silent) return { region, wanted: null, group: null, instances: [], reason: 'it is silent' };
  const instances = Object.entries(group).map(([instanceId, lifecycleState]) => ({
    instanceId,
    lifecycleState,
    zone: `${region}a`,
  }));
  const known: AutoScalingGroup = { name: 'g', desiredCapacity: 3, instances, suspendedProcesses: [], deleting: false };
  const found = Object.entries(listed).map(([id, state]) => instance(region, id, state));
  return { region, wanted: 3, group: known, instances: found, reason: null };
}

/** The state of the instance `i-1`, as an agent in the home region reads it. */
function seen(there: Readonly<Record<string, There>>, claims: Readonly<Record<string, string>> = {}) {
  const place = createMemberPlaces(
    { readStarted: async (name) => partly({ ...(claims[name] && { zone: claims[name] }) }) },
    home,
  );
  const instancesIn = (region: string) =>
    partly<Instances>({
      byId: async (id: string) => {
        if (there[region]?.silent || there[region]?.throttled) throw new Error(`${region} does not answer`);
        const state = there[region]?.byId?.[id];
        return state === undefined ? null : instance(region, id, state);
      },
    });
  return place(
    'i-1',
    Object.entries(there).map(([region, facts]) => view(region, facts)),
    instancesIn,
  );
}

type StartedItem = Awaited<ReturnType<ClusterRecord['readStarted']>>;
const knowsNone = () => partly<Instances>({ byId: async () => null });
const waits = { 'i-1': 'Terminating:Wait' };

describe('in one region', () => {
  test('a listed instance is live', async () => {
    expect(await seen({ [home]: { listed: { 'i-1': 'running' } } })).toEqual({
      zone: `${home}a`,
      region: home,
      live: true,
      gone: false,
      foreign: false,
    });
  });

  test.each([
    ['that EC2 does not know', {}, true],
    ['that EC2 knows as running', { byId: { 'i-1': 'running' } }, false],
    ['that EC2 knows as terminated', { byId: { 'i-1': 'terminated' } }, true],
    ['whose request fails', { throttled: true }, false],
    ['that its group lists as terminated', { group: { 'i-1': 'Terminated' } }, true],
    ['that is terminated', { listed: { 'i-1': 'terminated' } }, true],
    ['that is shutting down', { listed: { 'i-1': 'shutting-down' } }, false],
    ['that its group still lists', { group: waits }, false],
    ['that is terminated before its hook ends', { group: waits, listed: { 'i-1': 'terminated' } }, true],
    ['that is shutting down before its hook ends', { group: waits, listed: { 'i-1': 'shutting-down' } }, false],
  ])('an instance %s: gone is %s', async (_, facts, gone) => {
    expect(await seen({ [home]: facts })).toMatchObject({ gone, region: home });
  });

  test('an instance is not gone if AWS does not respond', async () => {
    await expect(seen({ [home]: { silent: true } })).resolves.toMatchObject({ gone: false });
  });
});

describe('a member that neither AWS nor the record knows', () => {
  test('is foreign and never gone', async () => {
    const place = createMemberPlaces({ readStarted: async () => null }, home);
    const refuse = () => partly<Instances>({ byId: () => Promise.reject(new Error('EC2 is not asked')) });
    for (const name of ['old-1', 'i-0123456789abcdef0', null])
      expect(await place(name, [view(home, {})], refuse)).toEqual({
        zone: null,
        region: null,
        live: false,
        gone: false,
        foreign: true,
      });
  });

  test('belongs to this cluster if its instance is in the group, and is unknown if only the record could tell', async () => {
    const inGroup = createMemberPlaces({ readStarted: async () => null }, home);
    expect(await inGroup('i-1', [view(home, { group: { 'i-1': 'InService' } })], knowsNone)).toMatchObject({
      foreign: false,
    });
    const silent = createMemberPlaces({ readStarted: () => Promise.reject(new Error('no answer')) }, home);
    const listed = view(home, { group: { 'i-1': 'InService' } });
    expect(await silent('i-1', [listed], knowsNone)).toMatchObject({ foreign: false, gone: false });
    await expect(silent('i-1', [view(home, {})], knowsNone)).rejects.toThrow('unknown whether i-1');
  });
});

describe('in two regions', () => {
  const claims = { 'i-1': `${away}a` };

  test('an instance of the other region is live although this region does not know it', async () => {
    const facts = { [home]: {}, [away]: { listed: { 'i-1': 'running' } } };
    expect(await seen(facts)).toMatchObject({ region: away, live: true, gone: false });
  });

  test('an instance is gone if its own region reports it', async () => {
    expect(await seen({ [home]: {}, [away]: {} }, claims)).toMatchObject({ region: away, gone: true });
    const terminated = { [home]: {}, [away]: { listed: { 'i-1': 'terminated' } } };
    expect(await seen(terminated)).toMatchObject({ gone: true });
  });

  test('an instance is not gone while its region does not respond', async () => {
    expect(await seen({ [home]: {}, [away]: { silent: true } }, claims)).toMatchObject({ region: away, gone: false });
  });

  test('an instance of unknown region is gone only if both regions report it', async () => {
    expect(await seen({ [home]: {}, [away]: {} })).toMatchObject({ region: null, gone: true });
    expect(await seen({ [home]: {}, [away]: { silent: true } })).toMatchObject({ region: null, gone: false });
    expect(await seen({ [home]: {}, [away]: { byId: { 'i-1': 'running' } } })).toMatchObject({ gone: false });
  });

  test('an instance of this region is gone even if the other region does not respond', async () => {
    const own = { 'i-1': `${home}a` };
    expect(await seen({ [home]: {}, [away]: { silent: true } }, own)).toMatchObject({ region: home, gone: true });
  });

  test('an instance in a region that the cluster has left is never gone', async () => {
    const elsewhere = { 'i-1': 'us-east-1a' };
    expect(await seen({ [home]: {}, [away]: {} }, elsewhere)).toMatchObject({ region: 'us-east-1', gone: false });
  });
});

test('an instance keeps the zone that EC2 or its claim has reported once', async () => {
  const refuse = () => Promise.reject(new Error('no answer'));
  for (const listed of [{ 'i-1': 'running' }, {}]) {
    let readStarted = async () => partly<StartedItem>({ zone: `${away}a` });
    const place = createMemberPlaces({ readStarted: () => readStarted() }, home);
    await place('i-1', [view(away, { listed })], knowsNone);
    readStarted = refuse;
    expect(await place('i-1', [view(home, {})], knowsNone)).toMatchObject({ region: away, gone: false });
  }
});

test('an instance of unknown region is not gone while a region has no group', async () => {
  const place = createMemberPlaces({ readStarted: async () => partly({}) }, home);
  const regions = [view(home, {}), view(away, { silent: true })];
  expect(await place('i-1', regions, knowsNone)).toMatchObject({ gone: false });
});

test('an instance that is shutting down is live only while its group lists it', async () => {
  const listed = { 'i-1': 'shutting-down' };
  expect(await seen({ [home]: { listed, group: waits } })).toMatchObject({ live: true });
  expect(await seen({ [home]: { listed } })).toMatchObject({ live: false });
});

test('the claim of an instance is read once, also if it has no zone, and not for an unknown id', async () => {
  const readStarted = jest.fn().mockResolvedValue({});
  const place = createMemberPlaces({ readStarted }, home);
  for (const id of ['i-1', 'i-1', null]) await place(id, [view(home, {})], knowsNone);
  expect(readStarted.mock.calls).toEqual([['i-1']]);
});

test('an instance that EC2 lists without a zone is not foreign, also without a claim', async () => {
  const place = createMemberPlaces({ readStarted: async () => null }, home);
  const regions = [{ ...view(home, {}), instances: [{ ...instance(home, 'i-1', 'running'), zone: '' }] }];
  expect(await place('i-1', regions, knowsNone)).toMatchObject({ foreign: false, live: true });
});

import { expect, jest, test } from '@jest/globals';
import { keepReleaseInstalled } from '../../../../agent/duties/releases/ownRelease.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import { contextWith } from '../context.ts';

test('a release that was deleted while etcd runs is installed again, or reported', async () => {
  const there = new Set(['3.5.36']);
  const install = jest.fn(async (version: string) => [...there.add(version)].join());
  const releases = { installed: (version: string) => (there.has(version) ? version : null), install };
  const reports = createReports();
  const context = contextWith({
    identity: { instanceId: 'i-1' },
    supervisor: { version: '3.5.36' },
    releases,
    reports,
  });
  await keepReleaseInstalled(context);
  expect(install).not.toHaveBeenCalled();
  there.clear();
  install.mockRejectedValueOnce(new Error('AccessDenied'));
  await keepReleaseInstalled(context);
  expect(reports.all()).toMatchObject([
    { heading: 'release-unavailable', member: 'i-1', text: expect.stringContaining('AccessDenied') },
  ]);
  await keepReleaseInstalled(context);
  expect([[...there], reports.all()]).toEqual([['3.5.36'], []]);
});

import { expect, test } from '@jest/globals';
import { App, Stack } from 'aws-cdk-lib';
import { createClusterAlarms, onlyMetrics } from '../../../../infra/cdk/monitoring/clusterAlarms.ts';
import { parseSettings } from '../../../../infra/cdk/settings/settings.ts';

test.each(['full', 'reduced', 'minimal'])(
  'with cloudWatch %s, a cluster with auth has its alarm and metric',
  (cloudWatch) => {
    const has = (auth?: boolean) => {
      const settings = parseSettings({ cloudWatch, auth });
      const alarms = createClusterAlarms(new Stack(new App()), settings);
      const isPublished = onlyMetrics(settings)?.includes('AuthNotEnforced') ?? true;
      return isPublished && alarms.some(({ node }) => node.id === 'AuthNotEnforced');
    };
    expect([has(true), has(false), has()]).toEqual([true, false, false]);
  },
);

/** Both supervisors keep one contract. `npm test -- --host` runs it against the real systemd. */
import { join } from 'node:path';
import { describe, test } from '@jest/globals';
import { supervisedChild } from '../../../agent/host/supervisedChild.ts';
import { newFolder } from '../../folders.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { fakeSystemd } from './fakeSystemd.ts';
import { type Subject, supervisorContract } from './supervisorContract.ts';

function child(): Subject {
  const folder = newFolder();
  return { folder, supervisor: () => supervisedChild(join(folder, 'etcd.pid'), join(folder, 'etcd.log')) };
}

describe.each([
  ['etcd as a child', child],
  ['etcd as a unit', fakeSystemd],
])('%s', (_, create) => {
  test.each(Object.entries(supervisorContract))('%s', async (_, check) => {
    const subject = create();
    onTestFinished(() => subject.supervisor().stop(0));
    await check(subject);
  });
});

import { expect, test } from '@jest/globals';
import { requireLock } from '../../../agent/commands/commandContext.ts';
import { contextWith } from './fakeMember.ts';

const context = (token: number, isSuperseded: boolean) =>
  contextWith({
    record: { lock: async () => ({ token, holder: 'an execution' }) },
    isSuperseded: () => isSuperseded,
  });

test('a command continues only while its operation holds the lock, and no newer one has sent a command', async () => {
  await requireLock(context(7, false));
  await expect(requireLock(context(8, false))).rejects.toThrow('its fencing token 7 is stale (current token 8');
  await expect(requireLock(context(7, true))).rejects.toThrow('rejected the command');
});

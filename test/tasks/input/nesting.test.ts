/** Every entry of the tasks refuses an input that is nested too deeply, and names the limit. */
import { describe, expect, test } from '@jest/globals';
import { parseSettings, settingsFromContext } from '../../../infra/cdk/settings/settings.ts';
import { certifyClient, certifyInstance, signCertificates } from '../../../tasks/certificates/index.ts';
import type { MachineInput } from '../../../tasks/input/machineInput.ts';
import { mostLevels } from '../../../tasks/input/nesting.ts';
import { machineInputs } from '../../../tasks/inputs.ts';
import { dispatch, type TaskEvent } from '../../../tasks/steps/dispatch.ts';
import { deepJson, nestedJson } from '../../nestedJson.ts';
import { partly } from '../../partly.ts';

const limit = `at most ${mostLevels} levels`;
const refusal = { name: 'InvalidInput', message: expect.stringContaining(limit) };
const machines = Object.values<MachineInput>(machineInputs);
const runTask = (input: unknown) =>
  dispatch({ chooseMove: async () => partly({}) }, partly<TaskEvent>({ task: 'chooseMove', input, redrives: 0 }));

describe.each(deepJson)('deeply nested %s', (_, text) => {
  const deep: unknown = JSON.parse(text);

  test('are refused by each state machine, as its input and in each field', () => {
    for (const machine of machines) {
      const inFields = ['Comment', ...Object.keys(machine.fields())].map((name) => ({ [name]: deep }));
      for (const input of [deep, ...inFields]) expect(machine.refusal(input)?.message).toContain(limit);
    }
  });

  test('are refused by a task of an internal state machine', async () => {
    await expect(runTask({ member: { name: deep } })).rejects.toMatchObject(refusal);
  });

  test('are refused by the functions that sign certificates', async () => {
    const invokedFunctionArn = 'arn:aws:lambda:eu-west-1:123456789012:function:certify:shop';
    await expect(certifyClient({ renews: deep }, { invokedFunctionArn })).rejects.toMatchObject(refusal);
    await expect(certifyInstance({ keys: deep })).rejects.toMatchObject(refusal);
    for (const request of ['clientCertificate', 'revokeClient', 'dismissClient'])
      await expect(async () => signCertificates(partly({ [request]: { name: deep } }))).rejects.toMatchObject(refusal);
  });

  test('are refused in the settings, also as text', () => {
    expect(() => parseSettings({ tags: deep })).toThrow(limit);
    expect(() => settingsFromContext({ 'etcd-appliance.tags': text })).toThrow(limit);
    expect(() => settingsFromContext({ 'etcd-appliance.tags.team': deep })).toThrow(limit);
  });
});

test('an input at the limit passes its check and the later tasks', async () => {
  const withLevels = (levels: number) => ({ Comment: JSON.parse(nestedJson.lists(levels - 1)) });
  expect(machineInputs.TestRestore.refusal(withLevels(mostLevels + 1))?.message).toContain(limit);
  expect(machineInputs.TestRestore.refusal(withLevels(mostLevels))).toBeNull();
  await expect(runTask({ stateInput: { input: withLevels(mostLevels) } })).resolves.toEqual({});
});

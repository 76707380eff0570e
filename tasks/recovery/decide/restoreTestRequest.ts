/** The input of TestRestore. Pure. */
import { field, machineInput } from '../../input/machineInput.ts';
import { boolean } from '../../input/readers.ts';

export const restoreTestInput = machineInput({
  example: { backup: false },
  fields: () => ({ backup: field(boolean, 'Makes a new backup first.', false) }),
  checked: (given) => given,
});

/** Which faults have occurred at which states. */
import { commonName } from '../../../../workflows/states/stateNames.ts';
import { calledTasks, machineNames } from '../../../workflows/definitions.ts';

/** Only a redrive or a loss leads to these. */
const ofRedrives =
  /: (Check the lock and the options|Plan again|Take the lock again|Rotation failed with the lock held)$/;
/** Only a lost instance leads to these, and not a fault of Lambda. */
const ofLosses = /: (Check for full strength|Continue without the lost members|.* the successor\b.*)$/;

/**
 * Returns the states with a task at which no fault has occurred.
 * @param counted as for `coverageOf`
 */
export function missedStates(counted: readonly string[]): readonly string[] {
  // One definition makes both machines of a hop, and the states of all its members.
  const common = (machine = '', state = '') => `${machine.replace(/ByReplacement$/, '')}: ${commonName(state)}`;
  const struck = new Set(counted.map((what) => common(...what.split(': '))));
  const states = machineNames.flatMap((machine) => calledTasks(machine).map(({ name }) => common(machine, name)));
  return [...new Set(states)].filter((state) => !struck.has(state) && !ofRedrives.test(state) && !ofLosses.test(state));
}

/**
 * Returns a table with a line for each machine.
 * @param counted `MACHINE: STATE: FAULT` for each fault that occurred, and other events
 */
export function coverageOf(counted: readonly string[], namesMissed = false): readonly string[] {
  const line = (machine: string, ...cells: readonly unknown[]) =>
    machine.padEnd(27) + cells.map((cell) => String(cell).padStart(14)).join('');
  const lines = machineNames.flatMap((machine) => {
    const own = counted.map((what) => what.split(': ')).filter(([name]) => name === machine);
    const [states, faults] = [1, 2].map((column) => new Set(own.map((row) => row[column])).size);
    return own.length === 0 ? [] : line(machine, `${states} of ${calledTasks(machine).length}`, faults, own.length);
  });
  const missed = namesMissed ? missedStates(counted).map((state) => `no fault at ${state}`) : [];
  return [line('machine', 'states', 'faults', 'combinations'), ...lines, ...missed];
}

/** A value that the next agent finds, if the disk has space. A full disk must not prevent etcd from starting. */

import { describeError } from './errors.ts';
import type { Log } from './log.ts';
import type { Marker } from './markers.ts';

export interface KeptNote<Value> {
  readonly value: Value;
  /** Logs a failed write. Returns whether the value changed. */
  set(value: Value): boolean;
}

/**
 * @param marker null: nothing is persisted
 * @param first the value if the marker has none
 */
export function keptNote<Value>(marker: Marker<Value> | null, first: NoInfer<Value>, log: Log): KeptNote<Value> {
  let current = marker?.read() ?? first;
  return {
    get value() {
      return current;
    },
    set(value) {
      if (JSON.stringify(value) === JSON.stringify(current)) return false;
      current = value;
      try {
        marker?.write(value);
      } catch (error) {
        log('note not written', { file: marker?.path, error: describeError(error) }, 'error');
      }
      return true;
    },
  };
}

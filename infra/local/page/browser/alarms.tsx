import type { ClusterAlarm } from '../../../cli/shared/clusterAlarm.ts';
import { Mark } from './mark.tsx';
import { dateTimeOf } from './words.ts';

/** The alarms of CloudWatch that are on. On AWS, each of them would notify the person on call. */
export function Alarms({ alarms }: { alarms: readonly ClusterAlarm[] }) {
  if (alarms.length === 0) return null;
  return (
    <ul class="alarms" aria-label="Alarms">
      {alarms.map(({ id, name, problem, heading, since }) => (
        <li key={name}>
          <Mark status="failed" word={`Alarm ${id}`} /> {problem}{' '}
          <span class="quiet">
            since {dateTimeOf(since)}, runbook: {heading}
          </span>
        </li>
      ))}
    </ul>
  );
}

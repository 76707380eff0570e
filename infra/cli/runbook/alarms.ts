/** Finds the headings of alarms in docs/monitoring.md, which is generated from the alarms. Their code needs the CDK. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../package/packaged.ts';

/** Returns the heading of each alarm, by its name in the manual. A row has all alarms with the same meaning. */
export function readAlarmHeadings(): ReadonlyMap<string, string> {
  const page = readFileSync(join(packageRoot, 'docs/monitoring.md'), 'utf8');
  const rows = [...page.matchAll(/^\| (`[^|]+)\|.*\(runbook\.md#([\w-]+)\)/gm)];
  return new Map(
    rows.flatMap(
      ([, alarms = '', heading = '']) => alarms.match(/\w+/g)?.map((alarm) => [alarm, heading] as const) ?? [],
    ),
  );
}

import type { WayOut } from '#model/reports/wayOut.ts';
import { listWayLines, type Origin } from '../../cli/operations/advice.ts';
import { commandFor } from '../../cli/shared/clusterLocation.ts';
import type { LocalAws } from '../aws/localAws.ts';

/** Returns the lines that give each way out as a command for this local cluster. */
export function listLocalWays({ context }: LocalAws, ways: readonly WayOut[] | undefined, origin: Origin) {
  return listWayLines(ways ?? [], (...words) => commandFor({ data: context.folder }, ...words), origin);
}

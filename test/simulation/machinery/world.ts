/** The parts of a simulated cluster. */

import type { EtcdModel } from '../etcd/etcdModel.ts';
import type { Cloud } from './duties/cloud.ts';
import type { RecordStore } from './duties/recordStore.ts';
import type { Life } from './life.ts';
import type { Random } from './random.ts';
import type { Timeline } from './timeline.ts';
import type { Watch } from './watch.ts';
import type { Weather } from './weather.ts';

/** What the model of etcd needs. Under the whole product, the local AWS replaces the other parts. */
export interface EtcdWorld {
  readonly timeline: Timeline;
  readonly random: Random;
  readonly weather: Weather;
  readonly watch: Watch;
  readonly etcd: EtcdModel;
}

export interface World extends EtcdWorld {
  readonly cloud: Cloud;
  readonly store: RecordStore;
  /** All runs of agents since the start. */
  readonly lives: Life[];
}

/** What `top` counts for a prefix or a client. Bytes are those of keys and values. Pure. */
import type { Change } from '#storage/apply/apply.ts';
import type { Sum } from './prefixes.ts';

/** A period has this many columns in a chart. */
export const slots = 60;

function addTo(series: Float64Array, slot: number, amount: number): void {
  series[slot] = (series[slot] ?? 0) + amount;
}

export class Traffic implements Sum<Traffic> {
  /** `writes`, `bytes`, `deletions` and `growth` count only what etcd applied. */
  readonly counts = { writes: 0, bytes: 0, deletions: 0, growth: 0, failed: 0, attempted: 0, attemptedBytes: 0 };
  /** Number of changes and requests by client. */
  readonly clients = new Map<string, number>();
  /** Applied and attempted bytes by slot. */
  readonly series = new Float64Array(slots);

  count({ outcome, write, bytes, bytesBefore }: Change, client: string, slot: number): void {
    const { counts } = this;
    this.clients.set(client, (this.clients.get(client) ?? 0) + 1);
    if (outcome === 'applied') {
      counts[write?.kind === 'put' ? 'writes' : 'deletions']++;
      counts.bytes += bytes;
      counts.growth += bytes - bytesBefore;
    } else if (outcome === 'attempted') {
      counts.attempted++;
      counts.attemptedBytes += bytes;
    } else return void counts.failed++;
    addTo(this.series, slot, bytes);
  }

  add(other: Traffic): void {
    for (const [name, count] of Object.entries(other.counts)) this.counts[name as keyof Traffic['counts']] += count;
    for (const [client, count] of other.clients) this.clients.set(client, (this.clients.get(client) ?? 0) + count);
    for (let slot = 0; slot < slots; slot++) addTo(this.series, slot, other.series[slot] ?? 0);
  }

  weights(): readonly number[] {
    const { bytes, attemptedBytes, writes, attempted, failed, deletions } = this.counts;
    return [bytes + attemptedBytes, writes + attempted + failed + deletions, deletions];
  }
}

/** What a backup holds. */
export class Size implements Sum<Size> {
  keys = 0;
  bytes = 0;
  /** The bytes of all revisions that are not compacted. */
  bytesWithHistory = 0;

  add(other: Size): void {
    this.keys += other.keys;
    this.bytes += other.bytes;
    this.bytesWithHistory += other.bytesWithHistory;
  }

  weights(): readonly number[] {
    return [this.bytesWithHistory, this.keys];
  }
}

/** The bytes of the current keys over time. */
export class Level implements Sum<Level> {
  readonly #changes = new Float64Array(slots);

  /** The bytes at the end of each slot. */
  get series(): Float64Array {
    let bytes = 0;
    return this.#changes.map((change) => (bytes += change));
  }

  grow(slot: number, bytes: number): void {
    addTo(this.#changes, slot, bytes);
  }

  add(other: Level): void {
    for (const [slot, bytes] of other.#changes.entries()) this.grow(slot, bytes);
  }

  weights(): readonly number[] {
    return [this.series.reduce((sum, bytes) => sum + bytes)];
  }
}

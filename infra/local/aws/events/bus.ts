/** EventBridge's default event bus. It has no rules, and keeps the events for `received`. */
import { randomUUID } from 'node:crypto';
import { documents } from '../wire/documents.ts';
import type { LocalContext, Service } from '../wire/service.ts';

export interface ReceivedEvent {
  readonly source: string;
  readonly 'detail-type': string;
  /** ISO 8601 */
  readonly time: string;
  readonly detail: Readonly<Record<string, unknown>>;
}

export interface EventBus extends Service {
  received(): readonly ReceivedEvent[];
}

type Entry = Partial<Record<'Source' | 'DetailType' | 'Detail', string>> & { readonly Time?: Date };

export function createEventBus({ database }: LocalContext): EventBus {
  const events = documents<ReceivedEvent>(database, 'events');

  function put({ Source: source, DetailType: type, Detail, Time = new Date() }: Entry) {
    // API reference: PutEventsRequestEntry.
    if (!source || !type || !Detail)
      return { ErrorCode: 'InvalidArgument', ErrorMessage: 'Source, DetailType and Detail are required.' };
    const EventId = randomUUID();
    events.put(EventId, { source, 'detail-type': type, time: Time.toISOString(), detail: JSON.parse(Detail) });
    return { EventId };
  }

  return {
    name: 'events',
    received: events.all,
    operations: { PutEvents: ({ Entries }: { Entries: readonly Entry[] }) => ({ Entries: Entries.map(put) }) },
  };
}

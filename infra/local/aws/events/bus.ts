/** EventBridge's default event bus. It passes events to the rules, and keeps them for `received`. */
import { randomUUID } from 'node:crypto';
import { documents } from '../wire/documents.ts';
import { AwsError, type LocalContext, type Service } from '../wire/service.ts';
import { putRule } from './index.ts';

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

/** Of all entries of one request (API reference: PutEvents). */
const mostRequestBytes = 1024 ** 2;

/** EventBridge guide: Calculating PutEvents event entry size. */
function measureEntry({ Source = '', DetailType = '', Detail = '', Time }: Entry): number {
  return Buffer.byteLength(Source + DetailType + Detail) + (Time === undefined ? 0 : 14);
}

export function createEventBus(context: LocalContext, deliver: (event: ReceivedEvent) => void): EventBus {
  const events = documents<ReceivedEvent>(context.database, 'events');

  function put({ Source: source, DetailType: type, Detail, Time = new Date() }: Entry) {
    // API reference: PutEventsRequestEntry.
    if (!source || !type || !Detail)
      return { ErrorCode: 'InvalidArgument', ErrorMessage: 'Source, DetailType and Detail are required.' };
    const EventId = randomUUID();
    const event = { source, 'detail-type': type, time: Time.toISOString(), detail: JSON.parse(Detail) };
    events.put(EventId, event);
    deliver(event);
    return { EventId };
  }

  return {
    name: 'events',
    received: events.all,
    operations: {
      PutEvents({ Entries }: { Entries: readonly Entry[] }) {
        if (Entries.reduce((sum, entry) => sum + measureEntry(entry), 0) >= mostRequestBytes)
          throw new AwsError('ValidationException', 'Total size of the entries in the request is over the limit.');
        return { Entries: Entries.map(put) };
      },
      PutRule: (input: Readonly<Record<string, unknown>>) => putRule(context, input),
    },
  };
}

/** EventBridge's default event bus. */
import { EventBridgeClient, PutEventsCommand, type PutEventsRequestEntry } from '@aws-sdk/client-eventbridge';
import { inOwnRegion } from './clients.ts';

const client = inOwnRegion(() => new EventBridgeClient({}));

/**
 * @param entries up to 10
 * @throws Error if EventBridge rejects one of them, which it reports with status 200
 */
export async function putEvents(entries: readonly PutEventsRequestEntry[]): Promise<void> {
  const { Entries = [] } = await client().send(new PutEventsCommand({ Entries: [...entries] }));
  const failed = Entries.find(({ ErrorCode }) => ErrorCode !== undefined);
  if (failed !== undefined) throw new Error(`PutEvents failed: ${failed.ErrorCode}: ${failed.ErrorMessage}`);
}

/** Begins or ends the pause of this instance, for `etcd-agent pause` and `etcd-agent resume`. */
import type { Commands } from '../protocol.ts';
import type { CommandContext } from './commandContext.ts';

/** It does not wait for the record, which may be down. */
export async function pauseInstance(
  request: Commands['pause']['input'],
  { pause }: CommandContext,
): Promise<Commands['pause']['result']> {
  pause.request(request);
  void pause.refresh();
  return { pauses: pause.listInForce() };
}

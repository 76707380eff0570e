/** The way from a simulated process to a server. */
import type { SimulatedProcess } from './machine.ts';
import type { Later } from './wire.ts';

/** One way, within a region. */
const latencyMs = 0.5;
const retransmissionMs = 1_000;

/**
 * Delivers packets in order. While the link is cut, they wait, as with TCP.
 * @param place `HOST:PORT`
 */
export function routeTo(from: SimulatedProcess, place: string): Later {
  const { timeline, conditions } = from.machine;
  const packets: (() => void)[] = [];
  function deliver(): void {
    if (conditions.pace(from, place).cut) timeline.after(retransmissionMs, deliver);
    else packets.shift()?.();
  }
  return (packet) => {
    packets.push(packet);
    timeline.after(latencyMs + conditions.pace(from, place).delayMs, deliver);
  };
}

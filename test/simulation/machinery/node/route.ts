/** The way from a simulated process to a server. */
import type { SimulatedProcess } from './machine.ts';
import type { Later } from './wire.ts';

/** One way, within a region. */
const latencyMs = 0.5;
const retransmissionMs = 1_000;

/**
 * Delivers packets in order. While the link is cut, they wait, as with TCP. The first one stands for the handshakes:
 * one round trip for TCP, and another for TLS 1.3.
 * @param place `HOST:PORT`
 */
export function routeTo(from: SimulatedProcess, place: string, isSecure = false): Later {
  const { timeline, conditions } = from.machine;
  const packets: (() => void)[] = [];
  let openAtMs: number | undefined;
  function deliver(): void {
    if (conditions.pace(from, place).cut) timeline.after(retransmissionMs, deliver);
    else packets.shift()?.();
  }
  return (packet) => {
    packets.push(packet);
    const { delayMs } = conditions.pace(from, place);
    const travelMs = openAtMs === undefined ? 0 : delayMs;
    openAtMs ??= timeline.nowMs + (isSecure ? 4 : 2) * delayMs;
    timeline.after(Math.max(0, openAtMs - timeline.nowMs) + latencyMs + travelMs, deliver);
  };
}

/** Passes what an agent sees of its member to the release that follows it, whose trial needs as much. */
import { type Sight, seesAsMuch } from '#model/rules/agentTrial.ts';
import { fallBackTo } from '../../host/errors.ts';
import { logChanges } from '../../host/log.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentBasics } from '../runtime/basics.ts';

export interface MemberSight {
  /** @param sha256 of the next release */
  handOver(sha256: string): Promise<void>;
  /** Returns whether this release has once seen as much as the previous one. A later fault of etcd is not its own. */
  isProven(): Promise<boolean>;
}

/** @param running SHA-256 of this release */
export function createMemberSight({ identity, layout, etcd, log }: AgentBasics, running: string): MemberSight {
  const { handOver } = markersOnRoot(layout.state);
  const logChange = logChanges(log);
  let isProven = false;

  async function readSight(): Promise<Sight> {
    const [own] = await etcd.peers([identity.address]).catch(fallBackTo([]));
    if (own === undefined) return 'none';
    return own.healthy ? 'healthy' : 'answers';
  }

  return {
    handOver: async (sha256) => handOver.write({ sha256, sight: await readSight() }),
    async isProven() {
      if (isProven) return true;
      const note = handOver.read();
      const previous = note?.sha256 === running ? note.sight : 'none';
      const sight = await readSight();
      isProven = seesAsMuch(sight, previous);
      if (!isProven)
        logChange(sight, 'this agent release sees less of etcd than the previous one', { sight, previous }, 'error');
      return isProven;
    },
  };
}

/** One run of an agent. Its pending calls never complete after its end. */
export interface Life {
  readonly instanceId: string;
  readonly address: string;
  alive: boolean;
  /** As after SIGSTOP: responses arrive, and wait. */
  paused: boolean;
  /** Callbacks that wait for the end of the pause. */
  readonly held: (() => void)[];
  /** When its last view of the members began. */
  lookBeganMs: number;
  token: number;
  readonly changedIn: number[];
}

/** The origin of a change of the membership. */
export type Proposer = Pick<Life, 'instanceId' | 'lookBeganMs' | 'token' | 'changedIn'>;

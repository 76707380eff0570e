/** Stores commands and their outcomes on disk. A command with a known id is not executed again. */
import { createHash } from 'node:crypto';
import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { listFolder, readJson, writeDurably } from '../host/files.ts';
import type { Log } from '../host/log.ts';
import { onlyReads } from '../protocol/commands.ts';
import type { CommandEnvelope, CommandOutcome, LedgerEntry } from '../protocol.ts';

export interface StoredCommand {
  readonly entry: LedgerEntry;
  readonly envelope: CommandEnvelope;
  /** All task tokens that came with the command: a retried task has a new one. */
  readonly taskTokens: readonly string[];
  /** Tokens whose task has received the outcome or no longer waits. */
  readonly delivered?: readonly string[];
}

export interface Ledger {
  find(id: string): StoredCommand | null;
  /**
   * Stores a command as running, or adds a task token to a known one.
   * @throws Error if the disk is full, unless the command only reads
   */
  receive(envelope: CommandEnvelope): StoredCommand;
  finish(id: string, outcome: CommandOutcome): StoredCommand;
  /** Marks a token as delivered. */
  deliver(id: string, taskToken: string): void;
  /** Returns commands that an earlier agent did not finish or deliver. */
  unfinished(): readonly StoredCommand[];
}

const keptDays = 30;

/** How many ended queries stay in memory, and how many ended commands while the disk is full. */
const keptInMemory = 200;

/** A pause must work on a full root volume too, and the agent keeps it in memory then. */
function mustBeNoted({ command }: CommandEnvelope): boolean {
  return !onlyReads(command) && command !== 'pause';
}

/**
 * Each call of `status` sends a query, and the agent reads all files before it starts etcd. No task waits for a query,
 * and its sender gives up within a minute, so it need not outlast the agent.
 */
function isQuery({ envelope, taskTokens }: StoredCommand): boolean {
  return envelope.command === 'describe' && taskTokens.length === 0;
}

const hasEnded = ({ entry }: StoredCommand): boolean => entry.outcome.status !== 'running';

/** Adds a command, and drops the oldest that have ended. */
function remember(memory: Map<string, StoredCommand>, command: StoredCommand): StoredCommand {
  for (const { entry } of [...memory.values()].filter(hasEnded).slice(0, -keptInMemory)) memory.delete(entry.id);
  memory.set(command.entry.id, command);
  return command;
}

export function openLedger(folder: string, log: Log = () => {}): Ledger {
  prune(folder);
  const fileOf = (id: string) => join(folder, `${createHash('sha256').update(id).digest('hex')}.json`);
  /** The entries for which the disk had no space. */
  const unwritten = new Map<string, StoredCommand>();
  const queries = new Map<string, StoredCommand>();
  const find = (id: string) => queries.get(id) ?? unwritten.get(id) ?? readJson<StoredCommand>(fileOf(id));
  let prunedAtMs = Date.now();
  function store(command: StoredCommand, mustLast = false): StoredCommand {
    const { id } = command.entry;
    if (queries.has(id) && isQuery(command)) return remember(queries, command);
    queries.delete(id);
    try {
      writeDurably(fileOf(id), JSON.stringify(command));
      unwritten.delete(id);
    } catch (error) {
      if (mustLast) throw error;
      log('not noted in the ledger', { id, error: (error as Error).message }, 'error');
      remember(unwritten, command);
    }
    return command;
  }
  return {
    find,
    receive(envelope) {
      if (Date.now() - prunedAtMs > 86_400_000) {
        prunedAtMs = Date.now();
        prune(folder);
      }
      const known = find(envelope.id);
      const { taskToken } = envelope;
      if (known !== null) {
        if (taskToken === undefined || known.taskTokens.includes(taskToken)) return known;
        return store({ ...known, taskTokens: [...known.taskTokens, taskToken] }, mustBeNoted(envelope));
      }
      const { id, command } = envelope;
      const entry: LedgerEntry = { id, command, receivedAt: new Date().toISOString(), outcome: { status: 'running' } };
      const received = { entry, envelope, taskTokens: taskToken === undefined ? [] : [taskToken] };
      return isQuery(received) ? remember(queries, received) : store(received, mustBeNoted(envelope));
    },
    finish(id, outcome) {
      const known = find(id);
      if (known === null) throw new Error(`the ledger has no command ${id}`);
      return store({ ...known, entry: { ...known.entry, outcome } });
    },
    deliver(id, taskToken) {
      const known = find(id);
      if (known !== null) store({ ...known, delivered: [...(known.delivered ?? []), taskToken] });
    },
    unfinished: () =>
      listFolder(folder)
        .filter((name) => name.endsWith('.json'))
        .map((name) => readJson<StoredCommand>(join(folder, name)))
        .filter((command) => command !== null)
        .filter((command) => !hasEnded(command) || undelivered(command).length > 0),
  };
}

/** Returns the tokens of tasks that may still wait for the outcome. */
export function undelivered({ taskTokens, delivered = [] }: StoredCommand): readonly string[] {
  return taskTokens.filter((token) => !delivered.includes(token));
}

function prune(folder: string): void {
  const oldest = Date.now() - keptDays * 86_400_000;
  for (const name of listFolder(folder)) {
    const file = join(folder, name);
    if (statSync(file).mtimeMs < oldest) rmSync(file, { force: true });
  }
}

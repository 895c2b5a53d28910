import type { SqlRow } from "#lib/sql";
import type { Command, Intent, Key, Reply, Timestamp } from "#protocol/14-distributed-sql";

/** Everything that has happened at one key. */
export interface KeyHistory {
  lock: Intent | undefined;
  /** The committed rows by commit timestamp, oldest first. */
  readonly rows: Map<Timestamp, SqlRow>;
  readonly endings: Map<Timestamp, Reply>;
}

/** The state that a shard's replies commit it to. It also stands in for the shards in the gateway's model. */
export class ModelStore {
  readonly histories = new Map<Key, KeyHistory>();

  at(key: Key): KeyHistory {
    if (!this.histories.has(key))
      this.histories.set(key, { lock: undefined, rows: new Map(), endings: new Map() });
    return this.histories.get(key) as KeyHistory;
  }

  /** Returns the committed row as of `ts`, whether or not the key is locked. */
  read(key: Key, ts: Timestamp): SqlRow | null {
    let found: SqlRow | null = null;
    for (const [commitTs, row] of this.at(key).rows) if (commitTs <= ts) found = row;
    return found;
  }

  listCommitsAfter(key: Key, ts: Timestamp): Timestamp[] {
    return [...this.at(key).rows.keys()].filter((commitTs) => commitTs > ts);
  }

  /** Returns one reply that parts 14.2 and 14.3 allow. */
  predict(command: Command): Reply {
    const { startTs, key } = command;
    const { lock, endings } = this.at(key);
    if (command.type === "Get") {
      const isBlocked = lock && lock.row !== null && startTs > lock.startTs;
      return isBlocked ? { type: "Locked", intent: lock } : { type: "Value", row: this.read(key, startTs) };
    }
    const ending = endings.get(startTs);
    if (ending) return ending;
    if (command.type === "Rollback") return { type: "Aborted" };
    if (command.type === "Commit") return { type: "Committed", commitTs: command.commitTs };
    if (lock) return lock.startTs === startTs ? { type: "Prewritten" } : { type: "Locked", intent: lock };
    const [conflictTs] = this.listCommitsAfter(key, startTs);
    return conflictTs === undefined ? { type: "Prewritten" } : { type: "WriteConflict", conflictTs };
  }

  /** Updates the state to reflect a command's reply, and returns the reply. */
  apply(command: Command, reply = this.predict(command)): Reply {
    const history = this.at(command.key);
    if (command.type === "Prewrite" && reply.type === "Prewritten") history.lock = toIntent(command);
    if (reply.type !== "Committed" && reply.type !== "Aborted") return reply;
    history.endings.set(command.startTs, reply);
    if (history.lock?.startTs !== command.startTs) return reply;
    if (reply.type === "Committed" && history.lock.row) history.rows.set(reply.commitTs, history.lock.row);
    history.lock = undefined;
    return reply;
  }
}

/** Drops any extra fields, since a shard may use the whole Prewrite as its intent. */
export function toIntent({ startTs, priorityTs, primary, row }: Intent): Intent {
  return { startTs, priorityTs, primary, row };
}

export function describeCommand(command: Command): string {
  const kind = command.type === "Prewrite" && !command.row ? "read-lock Prewrite" : command.type;
  return `a ${kind} for ${command.key} with startTs ${command.startTs}`;
}

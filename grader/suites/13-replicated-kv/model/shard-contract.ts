import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import { fail } from "#engine/testkit/index.ts";
import type { Json, NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import {
  type Command,
  directory,
  type MoveMessage,
  type ShardConfig,
  type ShardEntry,
  type ShardMessage,
  type ShardMove,
  shardOf,
} from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";
import { describeCommand, isEqual, KvState } from "./kv-state.ts";
import type { ShardGroup } from "./shard-group.ts";

/** A move, and the types of its entries that have been applied. */
export interface MoveRecord {
  readonly move: ShardMove;
  readonly applied: Set<ShardEntry["type"]>;
  /** The messages that carry the move forward, latest first. Any of them can arrive again. */
  readonly messages: MoveMessage[];
  isMoved: boolean;
  /** Whether the source group has resent the Handover after the Drop, and so owes Moved at the next Drop. */
  isRepeating?: boolean;
}

/** The entry that has to be applied before a group sends each message. */
const prerequisites = { Handover: "Freeze", HandoverOk: "Install", Moved: "Drop" } as const;

/** The rules for all the groups together. Wherever a shard is, it behaves like a single store. */
export class ShardContract {
  readonly state = new KvState();
  readonly moves: MoveRecord[] = [];
  /** The group that serves each shard. A frozen shard has none. */
  readonly owners: Map<number, string>;
  /** Unique values that no get has returned, and that therefore can't be in any session. */
  readonly unread = new Set<Json>();
  readonly #groups: ShardConfig["groups"];
  readonly #gradesMinorRules: boolean;

  constructor(groups: ShardConfig["groups"], owners: Map<number, string>, gradesMinorRules: boolean) {
    this.#groups = groups;
    this.owners = owners;
    this.#gradesMinorRules = gradesMinorRules;
  }

  apply(group: ShardGroup, entry: ShardEntry): void {
    if (entry.type === "Command") return this.#applyCommand(group, entry);
    const { shard, version, from, to } = entry.move;
    const record = this.#findMove(group, entry);
    const isFirst = !record.applied.has(entry.type);
    record.applied.add(entry.type);
    if (isFirst && entry.type === "Freeze") this.owners.delete(shard);
    if (isFirst && entry.type === "Install") this.owners.set(shard, to);
    group.apply(entry);
    const hasApplied = ({ move, applied }: MoveRecord) =>
      (move.from === group.name && applied.has("Freeze")) ||
      (move.to === group.name && applied.has("Install"));
    const isStale = this.moves.some(
      (other) => other.move.shard === shard && other.move.version > version && hasApplied(other),
    );
    if (isStale || (entry.type === "Drop" && !isFirst && !record.isRepeating)) return;
    const hasSent = (type: string) => group.sent.some(({ message }) => message.type === type);
    if (entry.type !== "Install")
      record.isRepeating =
        entry.type === "Freeze" && record.applied.has("Drop") && hasSent("Handover") && !hasSent("Moved");
    if (record.isRepeating && this.#gradesMinorRules)
      fail(
        anomalies.leftoverShard.of(group.self),
        `${group.self} resent the Handover for ${describeMove(entry.move)} after the Drop. ` +
          "Expected it to have deleted the shard, and to send Moved",
      );
    const [type, recipients] =
      entry.type === "Install"
        ? ["HandoverOk", this.#groups[from]!]
        : record.applied.has("Drop") && !record.isRepeating
          ? ["Moved", [directory]]
          : ["Handover", this.#groups[to]!];
    for (const recipient of recipients) {
      if (
        group.sent.some(
          ({ to, message }) =>
            to === recipient &&
            message.type === type &&
            "move" in message &&
            isEqual(message.move, entry.move),
        )
      )
        continue;
      fail(
        anomalies.missingStep.of(group.self, recipient),
        `${group.self} applied ${isFirst ? "the" : "a duplicate"} ${entry.type} for ${describeMove(entry.move)}. ` +
          `Expected it to send ${type} to ${recipient}, got ${group.describeSent(recipient)}`,
      );
    }
  }

  #applyCommand(group: ShardGroup, command: Command): void {
    const { operation, client, seq } = command;
    const shard = shardOf(operation.key);
    const owner = this.owners.get(shard);
    const before = this.state.read(operation.key);
    const isDuplicate = this.state.hasExecuted(command);
    if (owner === group.name) this.state.apply(command);
    if (operation.op === "get") this.unread.delete(before);
    group.apply(command);
    const session = this.state.sessions.get(client);
    // The client has moved on, and the other commands will show whether this one had an effect.
    if (session && seq < session.seq) return;
    const isCorrect = (message: ShardMessage) => {
      if (message.type === "WrongGroup") return message.seq === seq && owner !== group.name;
      if (message.type !== "Reply" || message.seq !== seq || session?.seq !== seq) return false;
      return (
        isEqual(message.result, session.result) ||
        (operation.op === "get" && owner === group.name && isEqual(message.result, before))
      );
    };
    const responses = group.sent.filter(
      ({ to, message }) => to === client && "seq" in message && message.seq === seq,
    );
    if (responses.length > 0 && responses.every(({ message }) => isCorrect(message))) return;
    const situation =
      owner === group.name
        ? `group ${owner} serves shard ${shard}, where ${formatValue(operation.key)} is ${formatValue(before)}`
        : `shard ${shard} is ${owner ? `at group ${owner}` : "frozen"}`;
    const expected =
      owner === group.name ? `Reply with result = ${formatValue(session?.result)}` : "WrongGroup";
    const wrong = responses.flatMap(({ message }) => (isCorrect(message) ? [] : message.type));
    let anomaly = wrong.includes("WrongGroup") ? anomalies.needlessWrongGroup : anomalies.missingReply;
    if (wrong.includes("Reply"))
      anomaly = owner === group.name ? anomalies.wrongShardState : anomalies.wrongOwner;
    const values = owner === group.name && typeof before === "string" ? [before] : [];
    fail(
      anomaly.of(operation.key, client, group.self, ...values),
      `${situation}, and ${group.self} applied ${isDuplicate ? "a duplicate of " : ""}${describeCommand(command)}. ` +
        `Expected ${expected}, got ${group.describeSent(client)}`,
    );
  }

  #findMove(group: ShardGroup, { type, move }: { type: string; move: ShardMove }): MoveRecord {
    const record = this.moves.findLast(
      (other) => other.move.version === move?.version && isEqual(other.move, move),
    );
    if (record) return record;
    fail(
      anomalies.malformedMessage.of(group.self),
      `${group.self}'s ${type} names the move ${formatValue(move)}. Expected one of the directory's moves, unchanged`,
    );
  }

  onSend(group: ShardGroup, to: NodeId, message: ShardMessage): void {
    if (message.type !== "Handover" && message.type !== "HandoverOk" && message.type !== "Moved") return;
    const record = this.#findMove(group, message);
    const { move } = record;
    const reject = (anomaly: DeclaredAnomaly, reason: string) =>
      fail(
        anomaly.of(group.self, to),
        `${group.self} sent ${to} ${message.type} for ${describeMove(move)}. ${reason}`,
      );
    const prerequisite = prerequisites[message.type];
    if (!record.applied.has(prerequisite)) {
      // Once the target has the shard, an early Moved can't lose it.
      const anomaly =
        message.type === "Moved" && record.applied.has("Install")
          ? anomalies.skippedDrop
          : anomalies.prematureStep;
      reject(anomaly, `Expected it to wait until it has applied the ${prerequisite}`);
    }
    const recipients = {
      Handover: this.#groups[move.to]!,
      HandoverOk: this.#groups[move.from]!,
      Moved: [directory],
    }[message.type];
    if (!recipients.includes(to))
      reject(anomalies.misdirectedMessage, `Expected it to go only to ${recipients.join(", ")}`);
    if (message.type === "Moved") record.isMoved = true;
    if (message.type === "Moved" || to !== recipients[0]) return;
    record.messages.unshift(message);
    const leaked =
      message.type === "Handover" && this.#findValue(message.state, (shard) => shard !== move.shard);
    if (leaked)
      reject(
        anomalies.oversizedHandover,
        `It contains ${leaked.text}. Expected only the shard that is moving`,
      );
  }

  /** Checks that a group's snapshot has no values of the shards that it has dropped. */
  checkSnapshot(group: ShardGroup): void {
    const isGone = (shard: number) =>
      this.owners.get(shard) !== group.name &&
      this.moves.every(
        ({ move, applied }) => move.shard !== shard || move.from !== group.name || applied.has("Drop"),
      );
    const kept = this.#findValue(group.takeSnapshot().state, isGone);
    if (kept)
      fail(
        anomalies.leftoverShard
          .citing({ key: kept.key, value: kept.value })
          .of(group.self, String(kept.value)),
        `${group.self}'s snapshot contains ${kept.text}. Expected the Drop to have deleted that shard's values`,
      );
  }

  /** Finds a current value that is in one of these shards and occurs in `state`, if that cost is graded. */
  #findValue(state: Json, isForbidden: (shard: number) => boolean) {
    if (!this.#gradesMinorRules) return undefined;
    const candidates = this.state.changes.filter(
      ({ key, value }) => this.unread.has(value) && isForbidden(shardOf(key)),
    );
    const text = candidates.length > 0 ? JSON.stringify(state ?? null) : "";
    const found = candidates.find(
      ({ key, value }) => text.includes(value as string) && this.state.read(key) === value,
    );
    if (!found) return undefined;
    const { key, value } = found;
    return {
      key,
      value,
      text: `${formatValue(value)}, the value of ${formatValue(key)} in shard ${shardOf(key)}`,
    };
  }
}

export function describeMove({ shard, version, from, to }: ShardMove): string {
  return `the move of shard ${shard} from ${from} to ${to} at version ${version}`;
}

import { type DeclaredAnomaly, isMinorRule } from "#engine/course/rules.ts";
import { fail, type NodeDriver } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatMessage, formatValue } from "#lib/trace";
import type { Find, IndexDelete, IndexMessage, Save } from "#protocol/06-cross-shard-queries";
import { anomalies } from "../rules.ts";
import type { Store } from "../scenarios/store.ts";
import { maxLagMs } from "./timing.ts";

/** A message, with the shard that it went to or came from. */
export interface ShardMessage {
  readonly shard: NodeId;
  readonly message: IndexMessage;
}

/** The contract of one Save or Find. */
export class IndexOperation {
  readonly request: Save | Find;
  readonly name: string;
  /** The requests that the indexer has sent for this operation, and the replies that the shards have sent. */
  readonly sent: ShardMessage[] = [];
  readonly replies: ShardMessage[] = [];
  endMs: number | undefined;
  readonly #node: NodeDriver<IndexMessage>;
  readonly #retryMs: number;
  /** The users who have had the email at some instant since the request, and those who have had it throughout. */
  readonly #everHad: Set<string>;
  readonly #alwaysHad: Set<string>;
  /** The users in the IndexEntries that the indexer has received. */
  readonly #listed = new Set<string>();
  /** For a Find, how often each row has been read, or null once a reply has arrived. */
  readonly #readCounts = new Map<string, number | null>();
  /** The entries that this operation's Writes have made stale. */
  readonly #staleEntries: { readonly email: string; readonly version: number }[] = [];
  readonly #deletes: IndexDelete[] = [];

  constructor(request: Save | Find, store: Store, node: NodeDriver<IndexMessage>, retryMs: number) {
    this.request = request;
    this.#node = node;
    this.#retryMs = retryMs;
    const owner = request.type === "Save" ? ` for ${request.user}` : "";
    this.name = `${request.type} ${request.seq} (${formatValue(request.email)}${owner})`;
    const users = [...store.rows.keys()].filter((user) => store.getRow(user).email === request.email);
    this.#everHad = new Set(users);
    this.#alwaysHad = new Set(users);
  }

  onRowChange(user: string, email: string): void {
    if (email === this.request.email) this.#everHad.add(user);
    else this.#alwaysHad.delete(user);
  }

  /** Records that this operation's Write replaced an email, whose entry had the given version. */
  onReplace(email: string, version: number): void {
    this.#staleEntries.push({ email, version });
  }

  onShardReply(reply: IndexMessage): void {
    if (reply.type === "IndexEntries") for (const user of reply.users) this.#listed.add(user);
    if (reply.type === "UserRow") this.#readCounts.set(reply.user, null);
  }

  /** Requires another request, or the end of the operation, within `ms`. */
  expectRequest(ms: number): void {
    const count = this.sent.length;
    this.#node.expectAtPace(
      ms,
      () => this.sent.length > count || this.endMs !== undefined,
      (count === 0 ? anomalies.stuckOperation : anomalies.missingRetry).of(this.request.seq),
      () =>
        count === 0
          ? `n1 received ${this.name}. Expected a request to a shard, but it sent none`
          : `${this.name} is unfinished, but n1 has sent nothing for it since its ` +
            `${this.sent.at(-1)?.message.type}. Expected a retransmission after retryMs (${ms} ms)`,
    );
  }

  onShardRequest(shard: NodeId, message: IndexMessage): void {
    const { request } = this;
    const reject = (anomaly: DeclaredAnomaly, reason: string) => {
      if (isMinorRule(anomaly.rule) && !this.#node.gradesMinorRules) return;
      fail(anomaly.of(request.seq, shard), `n1 sent ${formatMessage(message)} for ${this.name}, ${reason}`);
    };
    if (message.type === "IndexDelete") {
      const isRepeat = this.#deletes.some(
        ({ email, version }) => email === message.email && version === message.version,
      );
      if (isRepeat && request.type === "Save")
        reject(anomalies.needlessRequest, "for the second time. Expected it only once");
      this.#deletes.push(message);
      return;
    }
    const sinceEndMs = this.#node.nowMs - (this.endMs ?? this.#node.nowMs);
    if (sinceEndMs > maxLagMs)
      reject(anomalies.needlessRequest, `which ended ${sinceEndMs} ms ago. Expected no more requests`);
    if (
      message.type === "Write" &&
      !(request.type === "Save" && message.user === request.user && message.email === request.email)
    )
      reject(anomalies.unrequestedWrite, "which didn't ask for that change");
    if (message.type === "Read" && request.type === "Find") {
      if (!this.#listed.has(message.user))
        reject(anomalies.unlistedRead, "but the index hasn't listed that user");
      this.#expectReadRetry(message.user);
    }
    this.sent.push({ shard, message });
    this.expectRequest(this.#retryMs);
  }

  get requestCount(): number {
    return this.sent.length + this.#deletes.length;
  }

  #expectReadRetry(user: string): void {
    const previous = this.#readCounts.get(user);
    if (previous === null) return;
    const count = (previous ?? 0) + 1;
    this.#readCounts.set(user, count);
    this.#node.expectAtPace(
      this.#retryMs,
      () => this.#readCounts.get(user) !== count || this.endMs !== undefined,
      anomalies.missingRetry.of(this.request.seq, user),
      () =>
        `during ${this.name}, the Read for ${user} got no reply. ` +
        `Expected a retransmission after retryMs (${this.#retryMs} ms), but n1 sent none`,
    );
  }

  onResult(result: IndexMessage): void {
    const { request } = this;
    if (this.endMs !== undefined)
      fail(anomalies.repeatedReply.of(request.seq), `n1 replied to ${this.name} twice`);
    this.endMs = this.#node.nowMs;
    if (request.type === "Save" && result.type === "Saved") this.#onSaved(request.user);
    else if (request.type === "Find" && result.type === "Found" && Array.isArray(result.users))
      this.#onFound(result.users);
    else
      fail(
        anomalies.malformedMessage.of(request.seq),
        `n1 replied to ${this.name} with ${formatMessage(result)}. Expected ${request.type === "Save" ? "Saved" : "Found"}`,
      );
  }

  #onSaved(user: string): void {
    if (!this.#everHad.has(user))
      fail(
        anomalies.lostWrite.of(user, this.request.email),
        `n1 acknowledged ${this.name}, but the row hasn't had that email at any time since the request`,
      );
    if (!this.#node.gradesMinorRules) return;
    for (const { email, version } of this.#staleEntries) {
      this.#node.expectWithin(
        0,
        () =>
          this.#deletes.some((sent) => sent.user === user && sent.email === email && sent.version >= version),
        anomalies.staleEntry.of(user, email),
        () =>
          `${this.name} replaced ${formatValue(email)}, whose entry has version ${version}. ` +
          "Expected an IndexDelete that removes it, " +
          `got ${this.#deletes.map((sent) => formatMessage(sent)).join(" and ") || "none"}`,
      );
    }
  }

  #onFound(users: readonly string[]): void {
    const reject = (user: string, reason: string) =>
      fail(
        anomalies.wrongLookup.of(user, this.request.email),
        `${this.name} returned ${formatValue(users)}, ${reason}`,
      );
    for (const [i, user] of users.entries()) {
      if (users.indexOf(user) < i) reject(user, `which lists ${user} twice`);
      if (!this.#everHad.has(user))
        reject(user, `but ${user} didn't have that email at any time during the Find`);
    }
    for (const user of this.#alwaysHad)
      if (!users.includes(user)) reject(user, `without ${user}, who had that email throughout`);
  }
}

import { fail, type NodeDriver } from "#engine/testkit/index.ts";
import type { MessageCitation, NodeId } from "#lib/sim";
import { formatComparison, formatValue } from "#lib/trace";
import type { Row, ServerMessage, Session, ShardId, WrongShard } from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";
import { type ClientCall, describeCall, Register } from "./register.ts";

/** The state of a shard on n1. While it is `activating` or `sending`, n1 may serve or reject a request. */
type Phase = "away" | "activating" | "serving" | "sending";

/** The contents of one shard, wherever it is, and the replies that n1 may give to requests for it. */
export class ShardModel {
  readonly id: ShardId;
  readonly keys: readonly string[];
  readonly calls: ClientCall[] = [];
  /** Each client's latest write that is known to have taken effect. */
  readonly latestWrites = new Map<NodeId, ClientCall>();
  phase: Phase;
  /** Says why n1 doesn't serve the shard, while it is away. */
  absence: { text: string; citations?: MessageCitation[] } = { text: "it has never owned that shard" };
  /** Whether another server is serving the shard. */
  isServedElsewhere: boolean;
  /** The rows on the other server. */
  remoteRows = new Map<string, Row>();
  /** The version of the latest migration. */
  version = 1;
  readonly #node: NodeDriver<ServerMessage>;
  readonly #registers = new Map<string, Register>();
  readonly #issuedWrites = new Map<NodeId, ClientCall>();

  constructor(node: NodeDriver<ServerMessage>, id: ShardId, keys: readonly string[], isOwned: boolean) {
    this.#node = node;
    this.id = id;
    this.keys = keys;
    this.phase = isOwned ? "serving" : "away";
    this.isServedElsewhere = !isOwned;
  }

  getRegister(key: string): Register {
    const register = this.#registers.get(key) ?? new Register();
    this.#registers.set(key, register);
    return register;
  }

  issue(call: ClientCall): void {
    this.calls.push(call);
    this.getRegister(call.key).open.push(call);
    if (call.op !== "get") this.#issuedWrites.set(call.client, call);
  }

  #findLaterWrite(call: ClientCall): ClientCall | undefined {
    const latest = this.latestWrites.get(call.client);
    return call.op !== "get" && latest && latest.seq > call.seq ? latest : undefined;
  }

  /** @param isCurrent Returns whether the call is still its client's most recent one. */
  onRequest(call: ClientCall, version: number, isCurrent: () => boolean): void {
    const { phase } = this;
    call.versions.push(version);
    if (call.op !== "get" && (call.versions.length > 1 || !call.isOpen))
      this.getRegister(call.key).repeated.push(call);
    if (phase !== "away" && !this.#findLaterWrite(call)) call.doneCredits++;
    if (phase !== "serving") call.rejectionCredits++;
    // A source may hold back a reply until the target has the write.
    if (phase === "sending") return;
    const { replyCount } = call;
    const needsReply = () =>
      isCurrent() || (phase === "serving" && this.#issuedWrites.get(call.client) === call);
    this.#node.expectWithin(
      0,
      () => call.replyCount > replyCount || !needsReply() || this.phase === "sending",
      anomalies.missingReply.of(call.key, call.client),
      () =>
        `n1 got ${call.isOpen ? "" : "a duplicate of "}${describeCall(call)}, in ${this.id}. ` +
        `Expected ${phase === "away" ? "WrongShard" : "Done"}, got no reply`,
    );
  }

  onWrongShard(call: ClientCall, { version }: WrongShard): void {
    if (this.phase === "serving" && call.rejectionCredits === 0) {
      fail(
        anomalies.unavailableShard
          .citing({ type: "ActivateOk", shard: this.id, isLast: true })
          .of(this.id, call.key),
        `n1 ${this.version === 1 ? "is configured to serve" : "has sent ActivateOk for"} ${this.id}, ` +
          `and no later migration has begun. For ${describeCall(call)}, expected Done, got WrongShard`,
      );
    }
    if (!call.versions.includes(version)) {
      fail(
        anomalies.wrongMapVersion.of(call.key, call.client),
        `n1 answered ${describeCall(call)} with WrongShard. ` +
          `Expected it to echo the request's map version, ${call.versions.at(-1)}, got ${version}`,
      );
    }
    call.rejectionCredits = Math.max(0, call.rejectionCredits - 1);
  }

  onDone(call: ClientCall, value: string | null): void {
    const hasCredit = call.doneCredits > 0;
    if (hasCredit) call.doneCredits--;
    const later = this.#findLaterWrite(call);
    const isSuperseded = this.#issuedWrites.get(call.client) !== call;
    // Whoever owns the shard by now, it does no harm to repeat a write's reply, or to send one that nobody awaits.
    const isRepeat = call.op !== "get" && !call.isOpen && (isSuperseded || call.result === value);
    if (this.phase === "away" && !isRepeat && (!hasCredit || call.isOpen)) {
      fail(
        anomalies.secondOwner.citing(...(this.absence.citations ?? [])).of(this.id, call.key, call.client),
        `n1 served ${describeCall(call)} in ${this.id}, although ${this.absence.text}. Expected WrongShard, got Done`,
      );
    }
    if (later && !hasCredit && this.#node.gradesMinorRules) {
      fail(
        anomalies.needlessReply.of(call.key, call.client),
        `${describeCall(call)} arrived after that client's seq ${later.seq} had been applied. Expected no reply, got Done`,
      );
    }
    if (call.isOpen) return this.#complete(call, value);
    if (call.op === "get" || isRepeat) return;
    fail(
      anomalies.unrecognizedDuplicate
        .citing({ client: call.client, seq: call.seq })
        .of(call.key, call.client),
      `${describeCall(call)} had already been applied. Expected the original reply, ` +
        `with the previous value ${formatComparison(value, call.result)}`,
    );
  }

  #complete(call: ClientCall, value: string | null): void {
    const allowed = this.getRegister(call.key).complete(call, value);
    const verb = call.op === "get" ? "returned" : "reported the previous value as";
    const describe = () => `${describeCall(call)} ${verb} ${formatValue(value)}`;
    if (allowed) this.#rejectValue(call.key, describe(), value, allowed);
    if (call.op !== "get") this.latestWrites.set(call.client, call);
  }

  #rejectValue(key: string, subject: string, value: string | null, allowed: (string | null)[]): never {
    const { lastWrite, repeated } = this.getRegister(key);
    const expected = `Expected ${[...new Set(allowed)].map((other) => formatValue(other)).join(" or ")}`;
    const repeat = repeated.find((call) => call.value === value);
    if (repeat)
      fail(
        anomalies.appliedTwice.of(key, repeat.client),
        `${subject}, after a duplicate of ${describeCall(repeat)}. ${expected}`,
      );
    if (lastWrite)
      fail(
        anomalies.lostWrite.of(key, lastWrite.client),
        `${subject}, although ${describeCall(lastWrite)} had been acknowledged. ${expected}`,
      );
    fail(
      anomalies.wrongValue.of(key),
      `${subject}, although no write to it had been acknowledged. ${expected}`,
    );
  }

  /** Applies an open write on the other server, and returns the new row. */
  applyElsewhere(call: ClientCall, firstVersion: number): Row {
    const { key, value } = call;
    const previous = this.remoteRows.get(key);
    const row = { key, version: previous ? previous.version + 1 : firstVersion, value };
    this.remoteRows.set(key, row);
    this.getRegister(key).close(call, previous?.value ?? null);
    this.getRegister(key).reset(value);
    this.latestWrites.set(call.client, call);
    return row;
  }

  listSessions(): Session[] {
    return [...this.latestWrites.values()].map(({ client, seq, result }) => ({
      client,
      seq,
      value: result ?? null,
    }));
  }

  /** Checks the rows and sessions that n1 handed over, which also show which of the open writes it applied. */
  handOver(rows: Map<string, Row>, sessions: readonly Session[]): void {
    const applied = new Map<ClientCall, string | null>();
    for (const { client, seq, value } of sessions) {
      const call = this.#issuedWrites.get(client);
      if (call?.isOpen && call.seq === seq) applied.set(call, value);
    }
    for (const call of applied.keys()) this.latestWrites.set(call.client, call);
    for (const [key, register] of this.#registers) {
      for (const call of register.open) if (call.op === "get") register.close(call);
      const value = rows.get(key)?.value ?? null;
      const allowed = register.listValues(applied);
      if (allowed.length === 0)
        fail(
          anomalies.wrongSession.of(this.id, key),
          `the Handover of ${this.id} carries ${formatValue(sessions, 200)}, ` +
            `but the unanswered writes to ${formatValue(key)} can't have had those results`,
        );
      if (!allowed.includes(value)) {
        const found = rows.has(key) ? `with the value ${formatValue(value)}` : "without any row";
        this.#rejectValue(key, `n1 handed over the key ${formatValue(key)} ${found}`, value, allowed);
      }
      for (const call of register.open) if (applied.has(call)) register.close(call, applied.get(call));
      register.reset(value);
    }
    this.remoteRows = new Map(rows);
    this.phase = "away";
    this.absence = { text: "it had sent the Handover", citations: this.#node.citeLatest() };
  }

  /** Checks that no key, value or client that belongs only to this shard is left on n1's disk. */
  checkDeleted(shards: readonly ShardModel[]): void {
    if (!this.#node.gradesMinorRules) return;
    const { records, entries } = this.#node.harness.disk;
    const words = new Set(JSON.stringify([[...records], entries]).match(/[a-z]*(?:key|val|client)\d+/g));
    const otherCalls = shards.flatMap((shard) => (shard === this ? [] : shard.calls));
    const sharedClients = new Set(otherCalls.map(({ client }) => client));
    for (const { key, value, client } of this.calls) {
      const remnant =
        (words.has(key) && `the row or tombstone for ${key}`) ||
        (value !== null && words.has(value) && `the value ${value}`) ||
        (words.has(client) && !sharedClients.has(client) && `${client}'s session`);
      if (remnant)
        fail(
          anomalies.leftoverData.citing({ key, client, value }, { type: "DropOk" }).of(this.id),
          `n1 has sent DropOk for ${this.id}, but ${remnant} is still on its disk`,
        );
    }
  }
}

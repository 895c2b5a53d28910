import {
  type Choices,
  checkNodeRuns,
  fail,
  type NodeDriver,
  type NodeRun,
  varyNumber,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { parse } from "#lib/sql";
import type {
  Command,
  Exercise,
  GatewayMessage,
  InteractiveOptions,
  Key,
  Timestamp,
} from "#protocol/14-distributed-sql";
import { type GatewayFeatures, GatewayModel } from "../model/gateway.ts";
import { type GatewayLayout, getBoundaryAfterRows, type RivalStage } from "../model/gateway-peers.ts";
import { evaluate, SqlGenerator } from "../model/sql.ts";
import { anomalies } from "../rules.ts";
import { type Operation, toSql } from "../scenarios/interleavings.ts";

export type GatewayRun = NodeRun<GatewayMessage, DirectedGateway>;

/** Performs each run on a new gateway, with the rules of its model in force. */
export function checkGatewayRuns(
  work: Exercise,
  runs: readonly GatewayRun[],
  locks?: GatewayFeatures["locks"],
): void {
  checkNodeRuns((random, node) => new DirectedGateway(work, random, node, locks), runs);
}

/** A way for the application to run a transaction. */
export interface EntryPoint {
  /** A noun phrase, such as "a request". */
  readonly name: string;
  readonly isolation?: InteractiveOptions["isolation"];
  /** Whether a first step runs the first statement, and a second one all of them. */
  readonly hasTwoSteps?: boolean;
}

export const wholeRequest: EntryPoint = { name: "a request" };

/** The instant before one of the gateway's own requests reaches its recipient, by its type and its ordinal. */
export type Moment = readonly [type: "GetTimestamp" | "Get" | "Prewrite" | "Commit", ordinal: 1 | 2 | 3];

/** A rival that stops partway, and leaves its locks behind. */
export interface StalledRival {
  readonly operations: readonly Operation[];
  readonly stage: Exclude<RivalStage, "committed">;
  readonly startTs: Timestamp;
  readonly priorityTs?: Timestamp;
  /** The ID of its primary, in a table that the gateway doesn't use. By default, the primary is its first key. */
  readonly remotePrimary?: string | undefined;
}

/** Row A shares a shard with the catalog, and rows B and C share another. A third has none of them. */
function createLayout(random: Choices): GatewayLayout {
  const sql = new SqlGenerator(random, ["A", "B", "C"]);
  const { table } = sql;
  const balance = varyNumber(100, 100, 900);
  const rows = `('A', ${balance}), ('B', ${balance + 100})`;
  const shards = [
    ["", "s1"],
    [`${table}/B`, "s2"],
    [getBoundaryAfterRows(table), "s3"],
  ] as const;
  return {
    sql,
    setup: `CREATE TABLE ${table} (id TEXT); INSERT INTO ${table} (id, balance) VALUES ${rows}`,
    config: { shards, oracle: "oracle", retryMs: 200, lockTtlMs: 450 },
    restartsReads: false,
  };
}

/** The gateway's model, with a network and rivals that do only what a script says. Each reply follows its request at once. */
export class DirectedGateway extends GatewayModel {
  /** Whether the requests of a phase arrive in descending order of their keys, instead of the order of sending. */
  isReversed = false;
  /** Selects the commands that are lost. */
  isLost: ((command: Command) => boolean) | undefined;
  /** The number of requests of each type that have arrived since the transaction or its attempt began. */
  readonly #counts = new Map<string, number>();
  readonly #rivals = new Set<Timestamp>();
  #secondStep: (() => void) | undefined;
  #writerCount = 0;

  constructor(
    work: Exercise,
    random: Choices,
    node: NodeDriver<GatewayMessage>,
    locks: GatewayFeatures["locks"],
  ) {
    super(work, random, node, locks ? { locks } : {}, createLayout(random));
    // Whoever takes over a run is offered the events, and those that draw a statement need a column that this table lacks.
    for (const [name, event] of Object.entries(this.events))
      if (name !== "progress" && name !== "poll") Object.assign(event, { weight: 0 });
  }

  /** Starts a transaction. One that will overlap another must be tagged. */
  begin(operations: readonly Operation[], { isolation, hasTwoSteps }: EntryPoint, isTagged = false): void {
    this.countAfresh();
    const statements = this.#toStatements(operations);
    if (!isolation || !hasTwoSteps) return this.execute(statements, isTagged, isolation && { isolation });
    this.execute(statements.slice(0, 1), isTagged, { isolation });
    this.#secondStep = () => this.#continue(statements, isolation, isTagged);
  }

  /** Sends the next step of the interactive transaction that has waited longest for one. */
  resume(operations: readonly Operation[], isolation: InteractiveOptions["isolation"]): void {
    this.countAfresh();
    this.#continue(this.#toStatements(operations), isolation, false);
  }

  /** The transaction has failed before, so its priority differs from its snapshot. */
  #continue(
    statements: readonly string[],
    isolation: InteractiveOptions["isolation"],
    isTagged: boolean,
  ): void {
    const startTs = this.contract.openTxns.shift()?.startTs ?? this.world.issueTimestamp();
    this.execute(statements, isTagged, { isolation, startTs, priorityTs: startTs - 14.875 });
  }

  /** Makes moments count from here, as for a new attempt. */
  countAfresh(): void {
    this.#counts.clear();
  }

  /** Runs until a moment, or until the gateway has finished without reaching it. Returns the request that is due. */
  runUntil([type, ordinal]: Moment): GatewayMessage | undefined {
    const hasCount = () => (this.#counts.get(type) ?? 0) >= ordinal - 1;
    return this.runUntilRequest((request) => request.type === type && this.#isOwn(request) && hasCount());
  }

  runUntilRequest(isWanted: (request: GatewayMessage) => boolean): GatewayMessage | undefined {
    const getDue = () => {
      const next = this.node.network.inFlight[0];
      return next && next.to !== this.self && isWanted(next.message) ? next.message : undefined;
    };
    this.runFor(20 * this.world.config.lockTtlMs, () => getDue() !== undefined || this.#isIdle());
    return getDue();
  }

  runFor(ms: number, isDone = () => false): void {
    const untilMs = this.node.nowMs + ms;
    const isStepDue = () => this.#secondStep !== undefined && this.contract.active.length === 0;
    const shouldStop = () => {
      this.#chooseNext();
      return isStepDue() || isDone();
    };
    while (this.node.runHealthy(untilMs - this.node.nowMs, shouldStop) && isStepDue()) {
      const step = this.#secondStep;
      this.#secondStep = undefined;
      step?.();
    }
  }

  /** Starts a transaction, and runs until it has locked all of its keys. Fails if it stalls with only some. */
  runUntilLocked(operations: readonly Operation[]): void {
    this.begin(operations, wholeRequest);
    const keys = this.#listKeys(this.#toStatements(operations).join("; "), 0);
    const isLocked = (key: Key) => Boolean(this.world.store.at(key).lock);
    // Stop before the retransmission timer, which makes a gateway that can't commit yet ask the oracle again.
    const limitMs = this.world.config.retryMs - 1;
    const isPrewriting = () => this.node.network.inFlight.some(({ message }) => message.type === "Prewrite");
    this.runFor(limitMs, () => keys.every(isLocked) && !isPrewriting());
    const primary = this.world.store.at(keys[0] as Key).lock?.primary as Key;
    if ([...keys, primary].every(isLocked)) return;
    const missing = keys.find((key) => !isLocked(key));
    if (missing === undefined)
      fail(
        anomalies.wrongPrimary.of(primary),
        `g1's Prewrites name ${JSON.stringify(primary)} as the primary. Expected one of the keys that it locked: ${keys.join(", ")}`,
      );
    if (keys.some(isLocked))
      fail(
        anomalies.missingLock.of(missing),
        `after ${limitMs} ms, g1 has locked ${keys.filter(isLocked).join(", ")}, but not ${missing}. ` +
          "Expected a lock on every key that it read or wrote",
      );
    this.complete();
  }

  /** Runs until every transaction has finished, and fails if one doesn't. */
  complete(): void {
    this.isLost = undefined;
    this.runUntilRequest(() => false);
    this.runToCompletion();
  }

  /** Runs a whole transaction. */
  run(operations: readonly Operation[], entry: EntryPoint): void {
    this.begin(operations, entry);
    this.complete();
  }

  /** Delivers again every reply of one type that the gateway has received, or every request that it has sent. */
  repeat(type: GatewayMessage["type"] | "request"): void {
    const isWanted = (to: NodeId, message: GatewayMessage) =>
      type === "request" ? to !== this.self : message.type === type;
    for (const envelope of this.node.network.delivered.filter(({ to, message }) => isWanted(to, message)))
      this.node.transmit(envelope);
    this.node.settle();
  }

  /** Has another gateway commit a transaction, after resolving the locks in its way. */
  commitRival(operations: readonly Operation[]): void {
    const sql = this.#toStatements(operations).join("; ");
    const startTs = this.world.issueTimestamp();
    this.#resolveLocks(this.#listKeys(sql, startTs));
    this.node.note("g2", this.world.runRival(sql, startTs, "committed"));
  }

  stallRival({ operations, stage, startTs, priorityTs = startTs, remotePrimary }: StalledRival): void {
    const remote = remotePrimary === undefined ? [] : [`SELECT * FROM banks WHERE id = '${remotePrimary}'`];
    const sql = [...remote, ...this.#toStatements(operations)].join("; ");
    const primary = this.#listKeys(sql, startTs)[0] as Key;
    this.#rivals.add(startTs);
    const note = this.world.runRival(sql, startTs, stage, { primary, priorityTs });
    this.node.note("g2", `${note}, and its primary is ${primary}`);
  }

  /** Has another gateway force the outcome of every transaction that holds a lock. */
  resolveAllLocks(): void {
    this.#resolveLocks(this.world.listLockedKeys());
  }

  #resolveLocks(keys: readonly Key[]): void {
    for (const key of keys)
      if (this.world.store.at(key).lock) this.node.note("g2", this.world.resolveLock(key));
  }

  #listKeys(sql: string, startTs: Timestamp): Key[] {
    return [...evaluate(parse(sql), (key) => this.world.store.read(key, startTs)).keys];
  }

  #toStatements(operations: readonly Operation[]): string[] {
    const count = ++this.#writerCount;
    return operations.map((operation) => toSql(operation, this.world.sql.table, `w${count}`, count));
  }

  #isOwn(request: GatewayMessage): boolean {
    return !this.#rivals.has((request as Command).startTs);
  }

  #isIdle(): boolean {
    return this.node.network.inFlight.length === 0 && this.contract.findUnfinishedWork() === undefined;
  }

  /** Moves the message that should arrive next to the front of the network. */
  #chooseNext(): void {
    const { inFlight } = this.node.network;
    let index = inFlight.findIndex(({ to }) => to === this.self);
    if (index < 0 && this.isReversed) {
      const phase = inFlight.filter(({ message }) => message.type === inFlight[0]?.message.type);
      const keys = phase.map(({ message }) => (message as Command).key ?? "");
      const last = phase[keys.indexOf(keys.toSorted().at(-1) ?? "")];
      index = last ? inFlight.indexOf(last) : -1;
    }
    if (index > 0) inFlight.unshift(...inFlight.splice(index, 1));
  }

  override onPeerReceive(peer: NodeId, message: GatewayMessage): void {
    if (message.type !== "GetTimestamp" && this.isLost?.(message as Command)) return;
    if (this.#isOwn(message)) this.#counts.set(message.type, (this.#counts.get(message.type) ?? 0) + 1);
    super.onPeerReceive(peer, message);
  }

  override onCrash(): void {
    this.#secondStep = undefined;
    super.onCrash();
  }
}

import {
  type Choices,
  drawKeys,
  drawNodeIds,
  fail,
  ModelBase,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
  type NodeWait,
  vary,
  waitFor,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type { Exercise, GatewayConfig, GatewayMessage, RpcRequest } from "#protocol/18-from-one-node-to-many";
import { anomalies } from "../rules.ts";
import { type GatewayMode, toMessage } from "../scenarios/operator.ts";
import { Store } from "../scenarios/stores.ts";
import { describeRequest } from "./client-requests.ts";
import { GatewayRules } from "./gateway-rules.ts";
import type { StartedStep } from "./steps.ts";

/** The features that a test adds to a proxy on a network that delays and reorders messages. */
export interface GatewayFeatures {
  /** Lost and duplicated messages, outages and clock jumps. */
  readonly faults?: boolean;
  readonly crashes?: boolean;
  readonly phases?: boolean;
  readonly backfill?: boolean;
  readonly cutover?: boolean;
  /** Limits the number of requests to the stores. It can't be combined with `crashes`. */
  readonly gradesMinorRules?: boolean;
}

/** Plays the application, the stores, the operator and the other gateways. `GatewayRules` judges the outcome. */
export class GatewayModel
  extends ModelBase<Exercise, GatewayMessage, GatewayFeatures>
  implements NodeModel<GatewayMessage>
{
  readonly self = "g1";
  readonly peers: readonly NodeId[];
  readonly timeScaleMs: number;
  readonly busyEvents = ["get"];
  readonly events;
  readonly faultWeights;
  readonly #config: GatewayConfig;
  readonly #rules: GatewayRules;
  readonly #keys: readonly string[];
  readonly #stores: { readonly old: Store; readonly new: Store };
  /** The indexes of the calls that can't reach their store for now, while everything else carries on. */
  readonly #blocked = new Set<number>();
  #seq = 0;

  constructor(work: Exercise, random: Choices, node: NodeDriver<GatewayMessage>, features: GatewayFeatures) {
    super(work, random, node, features);
    const [oldId, newId] = drawNodeIds(random, 2, "s") as [NodeId, NodeId];
    this.#config = { old: oldId, new: newId, operator: "lead", retryMs: random.pick([60, 25, 400]) };
    this.peers = [oldId, newId, this.#config.operator];
    this.timeScaleMs = this.#config.retryMs;
    this.#rules = new GatewayRules(node, this.#config);
    const keyCount = random.between(1, 3) + (features.backfill ? random.pick([0, 2, 9, 19]) : 0);
    const keys = drawKeys(random, keyCount, { allowUnusual: true });
    this.#keys = keys.slice(0, 3);
    const rows = keys.map((key) => ({ key, version: random.pick([1, 9, 99]), value: this.#drawValue() }));
    this.#stores = { old: new Store(rows.slice(random.int(2))), new: new Store() };
    const hasSteps = features.phases || features.backfill;
    const hasStarted = () => this.#rules.steps.started.length > 0;
    this.events = {
      get: { weight: 4, run: () => this.#sendRequest("Get") },
      put: { weight: 4, run: () => this.#sendRequest("Put") },
      otherGateway: { weight: 2, run: () => this.writeThroughOtherGateway() },
      block: { weight: 1, run: () => this.blockLaterCall() },
      unblock: { weight: 0.5, run: () => this.unblockCalls() },
      operator: { weight: hasSteps ? 6 : 0, run: () => this.#runOperator() },
      finishStep: { weight: hasSteps ? 2 : 0, isEnabled: hasStarted, run: () => this.finishStep() },
      overlap: { weight: features.backfill ? 0.3 : 0, run: () => this.#overlapBackfills() },
      staleStep: { weight: hasSteps ? 2 : 0, isEnabled: hasStarted, run: () => this.#sendStaleStep() },
    };
    this.faultWeights = {
      deliver: 100,
      wait: 5,
      healthyPeriod: 10,
      ...(features.faults
        ? { drop: 8, duplicate: 12, outage: 0.4 }
        : { drop: 0, duplicate: 0, outage: 0, clockJump: 0 }),
      ...(features.crashes ? { crash: 8, crashInHandler: 8 } : { crash: 0, crashInHandler: 0 }),
    };
  }

  createNode() {
    return new this.work.Gateway(this.#config);
  }

  #drawValue(): string | null {
    return this.random.pick([vary("v1"), vary("v2"), vary("v3"), null, null, "", "0", "null"]);
  }

  #sendRequest(type: "Get" | "Put"): void {
    const seq = this.#seq++;
    const isNewKey = this.random.chance(0.2);
    const key = isNewKey ? vary(`key ${seq}`) : this.random.pick(this.#keys);
    // A key's first write may have reached only the old store.
    if (isNewKey && this.random.chance(0.6)) this.writeThroughOtherGateway(key);
    if (type === "Get") return this.node.deliver(app, { type, seq, key });
    const drawn = this.#drawValue();
    // Open Puts must differ, so the numbering starts above that of the drawn values.
    const value = this.#rules.requests.findPut({ key, value: drawn }) ? vary(`v${10 + seq}`) : drawn;
    this.node.deliver(app, { type, seq, key, value });
  }

  /** Sends a Get, or a Put if there is a value. */
  request(key: string, value?: string | null): void {
    const seq = this.#seq++;
    this.node.deliver(
      app,
      value === undefined ? { type: "Get", seq, key } : { type: "Put", seq, key, value },
    );
  }

  /** Keeps the calls that have had no reply from reaching their stores. */
  blockPendingCalls(): void {
    for (const { index } of this.#rules.calls.pending) this.#blocked.add(index);
  }

  unblockCalls(): void {
    this.#blocked.clear();
  }

  unblockOldestCall(): void {
    this.#blocked.delete(Math.min(...this.#blocked));
  }

  get isStepAcknowledged(): boolean {
    return this.#rules.steps.current?.ackCount !== 0;
  }

  /** Sends the current step again, or all the earlier ones. */
  repeatSteps(which: "current" | "earlier"): void {
    const { started } = this.#rules.steps;
    for (const step of which === "current" ? started.slice(-1) : started.slice(0, -1)) this.#sendStep(step);
  }

  /** The other gateway may crash between the two halves of a dual write. */
  writeThroughOtherGateway(
    key = this.random.pick(this.#keys),
    isReplicated = this.random.chance(0.5),
    value = this.#drawValue(),
  ): void {
    const { ackedMode, latestMode } = this.#rules.steps;
    if (latestMode === "freeze") return;
    const store = latestMode === "newOnly" ? "new" : "old";
    const { rows } = this.#stores[store].handle({
      type: "Write",
      id: `another gateway ${this.#seq++}`,
      key,
      value,
    });
    this.node.note("g2", `writes ${JSON.stringify(key)} = ${JSON.stringify(value)} to the ${store} store`);
    if (ackedMode !== "old" && isReplicated) for (const row of rows) this.#stores.new.putIfNewer(row);
  }

  /** Retransmits the current step, or starts the next. A later backfill may overtake one that is still running. */
  #runOperator(): void {
    const { current, latestMode } = this.#rules.steps;
    if (current?.action === "backfill" && current.ackCount === 0 && this.random.chance(0.4)) {
      this.startStep("backfill");
    } else if (current && (current.ackCount === 0 || latestMode === "newOnly" || this.random.chance(0.15))) {
      this.#sendStep(current);
    } else {
      // The rules for a change of step matter only to the requests that span it.
      if (this.random.chance(0.6)) this.#sendRequest(this.random.pick(["Put", "Get"] as const));
      if (this.random.chance(0.8)) this.node.settle();
      this.startStep(this.#drawAction(latestMode));
      if (this.random.chance(0.4)) this.node.runHealthy(4 * maxBatchMs);
    }
  }

  /** Keeps a future call from reaching its store. The next call has the offset 0. */
  blockLaterCall(offset = this.random.size(0, 12)): void {
    this.#blocked.add(this.#rules.calls.all.length + offset);
  }

  /** Holds up one backfill, starts and holds up another, and then lets the first continue. Either may crash. */
  #overlapBackfills(): void {
    const { current, latestMode } = this.#rules.steps;
    const isChanging = current && current.action !== "backfill" && current.ackCount === 0;
    if (isChanging || latestMode === "freeze" || latestMode === "newOnly") return;
    for (let count = 0; count < 2; count++) {
      const earlier = [...this.#blocked];
      for (const row of this.#stores.old.rows)
        this.#stores.old.putIfNewer({ ...row, version: row.version + 1 });
      this.node.note("g2", "rewrites every row in the old store");
      this.blockLaterCall();
      this.startStep("backfill");
      for (const index of earlier) this.#blocked.delete(index);
      this.node.runHealthy(count === 0 ? 4 * maxBatchMs : 2 * this.timeScaleMs);
      if (this.options.crashes && this.random.chance(0.6)) this.node.crash();
    }
    this.#sendStep(this.#rules.steps.current as StartedStep);
  }

  #drawAction(mode: GatewayMode): StartedStep["action"] {
    const { phases, backfill, cutover } = this.options;
    if (mode === "freeze") return "newOnly";
    const backfillChance = (mode === "dualWrite" ? 0.6 : 0.25) * (cutover ? 0.5 : 1);
    if (backfill && (!phases || this.random.chance(backfillChance))) return "backfill";
    const rollsBack = this.random.chance(cutover ? 0.1 : 0.5);
    if (mode === "dualWrite") return rollsBack ? "old" : "new";
    return mode === "new" && cutover && !rollsBack ? "freeze" : "dualWrite";
  }

  startStep(action: StartedStep["action"]): void {
    const { steps } = this.#rules;
    // Other gateways' backfills use up step numbers too, and some runs cross from 9 to 10.
    const gap = steps.latestMode === "dualWrite" ? this.random.pick([0, 1, 6, 7]) : 0;
    // A backfill that has nothing to copy would be right even if it gave up.
    if (action === "backfill") this.writeThroughOtherGateway();
    const { rows } = this.#stores.old;
    if (action === "new") for (const row of rows) this.#stores.new.putIfNewer(row);
    steps.start((steps.current?.step ?? 0) + gap + 1, action, rows);
    this.#sendStep(steps.current as StartedStep);
  }

  #sendStep({ action, step }: StartedStep): void {
    this.node.deliver(this.#config.operator, toMessage(action, step));
  }

  #sendStaleStep(): void {
    this.#sendStep(this.random.pick(this.#rules.steps.started));
  }

  /** Heals the network, and retransmits the current step until it is acknowledged. */
  finishStep(): void {
    const { current } = this.#rules.steps;
    if (!current) return;
    this.#blocked.clear();
    this.node.plannedCrash = undefined;
    // This has a clock of its own, because the waits for a gateway that has backed off don't count.
    const operator = {
      nowMs: 0,
      nextTimerMs: 0,
      advance: () => {
        this.#sendStep(current);
        this.node.runHealthy(this.timeScaleMs, () => current.ackCount > 0);
        operator.nowMs += this.timeScaleMs;
      },
    };
    if (
      !waitFor(
        operator,
        this.#planWait(() => current.ackCount > 0),
      )
    )
      fail(
        (current.action === "backfill" ? anomalies.stalledBackfill : anomalies.stalledMigration).of("g1"),
        `the network was healthy for ${operator.nowMs} ms, and the operator kept ` +
          `retransmitting step ${current.step} (${current.action}). Expected an acknowledgment, got none`,
      );
  }

  /** Leaves time to retransmit after any backoff, to serve the requests one batch at a time, and to throttle a backfill. */
  #planWait(until: () => boolean): NodeWait {
    const rowCount = this.#stores.old.rows.length * (1 + this.#rules.steps.backfillCount);
    const withinMs = (8 + 2 * rowCount) * this.timeScaleMs + 6 * maxBatchMs * this.#seq;
    return { until, withinMs, paceMs: this.timeScaleMs };
  }

  onDeliver(_from: NodeId, message: GatewayMessage): void {
    this.#rules.onDeliver(message);
  }

  onSend(to: NodeId, message: GatewayMessage): void {
    this.#rules.onSend(to, message);
  }

  onCrash(): void {
    this.#rules.onCrash();
  }

  onPeerReceive(peer: NodeId, message: GatewayMessage): void {
    if (peer === this.#config.operator) return;
    const call = this.#rules.calls.find((message as RpcRequest).id);
    if (call && !this.#blocked.has(call.index))
      this.node.enqueue(peer, this.#stores[call.store].handle(call.request));
  }

  /** Completes the migration, and then checks that the last step survives a crash and stale messages. */
  finish(): void {
    const { steps } = this.#rules;
    const { phases, backfill, cutover, crashes } = this.options;
    this.finishStep();
    if (backfill && !phases) this.#overlapBackfills();
    this.finishStep();
    const isUnfinished = () => {
      if (cutover) return steps.latestMode !== "newOnly";
      return backfill ? steps.started.every(({ action }) => action !== "backfill") : phases && !steps.current;
    };
    const next = {
      old: "dualWrite",
      dualWrite: "new",
      new: "freeze",
      freeze: "newOnly",
      newOnly: "newOnly",
    } as const;
    while (isUnfinished()) {
      this.#sendRequest("Put");
      this.node.settle();
      this.startStep(backfill && !cutover ? "backfill" : next[steps.latestMode]);
      this.finishStep();
    }
    this.finishRequests();
    if (steps.current) this.#sendStaleStep();
    if (crashes) this.node.crash();
    if (steps.current) this.#sendStaleStep();
    this.#sendRequest("Get");
    this.#sendRequest("Put");
    this.finishRequests();
  }

  finishRequests(): void {
    this.#blocked.clear();
    const findOpen = () => this.#rules.requests.open.find(({ isLost }) => !isLost);
    const startMs = this.node.nowMs;
    waitFor(this.node, { ...this.#planWait(() => !findOpen()), isHealthy: true });
    const request = findOpen();
    if (request)
      fail(
        anomalies.stalledRequest.of(request.message.key),
        `g1 received ${describeRequest(request)}, and the network was healthy for ${this.node.nowMs - startMs} ms. Expected Done, got none`,
      );
  }
}

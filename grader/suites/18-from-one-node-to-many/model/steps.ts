import { fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { formatValue } from "#lib/trace";
import type { GatewayMessage, Row } from "#protocol/18-from-one-node-to-many";
import { anomalies } from "../rules.ts";
import type { GatewayMode } from "../scenarios/operator.ts";
import { type ClientRequests, describeRequest, type OpenRequest } from "./client-requests.ts";
import type { StoreCalls } from "./store-calls.ts";

/** A step that the operator has started. */
export interface StartedStep {
  readonly step: number;
  readonly action: GatewayMode | "backfill";
  /** For a backfill, the old store's rows when the step began. */
  readonly rows: readonly Row[];
  wasDelivered: boolean;
  /** When the step first reached the current incarnation. */
  deliveredMs: number | undefined;
  ackCount: number;
  /** The last incarnation that acknowledged the step. */
  ackedBy: number;
}

/** The rules for the operator's steps: when each may be acknowledged, and when it must be. */
export class StepRules {
  readonly started: StartedStep[] = [];
  /** The modes of the last step that the gateway has acknowledged, and of the last that has reached it. */
  ackedMode: GatewayMode = "old";
  latestMode: GatewayMode = "old";
  #ackedMs = -maxBatchMs;
  /** The change of mode that has reached the gateway but isn't acknowledged yet. */
  #change: StartedStep | undefined;
  readonly #node: NodeDriver<GatewayMessage>;
  readonly #calls: StoreCalls;
  readonly #requests: ClientRequests;

  constructor(node: NodeDriver<GatewayMessage>, calls: StoreCalls, requests: ClientRequests) {
    this.#node = node;
    this.#calls = calls;
    this.#requests = requests;
  }

  get current(): StartedStep | undefined {
    return this.started.at(-1);
  }

  /** The number of different backfills that have reached the current incarnation. */
  get backfillCount(): number {
    return this.started.filter((step) => step.action === "backfill" && step.deliveredMs !== undefined).length;
  }

  start(step: number, action: StartedStep["action"], rows: readonly Row[]): void {
    this.started.push({
      step,
      action,
      rows,
      wasDelivered: false,
      deliveredMs: undefined,
      ackCount: 0,
      ackedBy: 0,
    });
  }

  /** Lists the modes that a request may follow if it arrives now. A step may be waiting in a batch, or lost in a crash. */
  listModes(): GatewayMode[] {
    const isCertain =
      !this.#change || (this.#change.deliveredMs ?? Infinity) + maxBatchMs <= this.#node.nowMs;
    return isCertain ? [this.latestMode] : [this.ackedMode, this.latestMode];
  }

  /** Returns whether a request may be waiting for a change of mode. */
  readonly mayWait = ({ message, mustDrain }: OpenRequest): boolean =>
    !mustDrain && (this.#change !== undefined || (message.type === "Put" && this.latestMode === "freeze"));

  onCrash(): void {
    for (const step of this.started) step.deliveredMs = undefined;
    for (const request of this.#requests.open) {
      request.isLost = true;
      request.mustDrain = false;
      if (!request.modes.includes(this.latestMode)) request.modes.push(this.latestMode);
    }
  }

  onDeliver(number: number): void {
    const step = this.started.find((other) => other.step === number) as StartedStep;
    if (!step.wasDelivered && step.action !== "backfill") this.#startChange(step, step.action);
    if (step === this.current && this.#mustAcknowledge(step)) {
      const { ackCount } = step;
      this.#node.expectWithin(
        maxBatchMs,
        () => step.ackCount > ackCount || step !== this.current,
        (step.action === "backfill" ? anomalies.stalledBackfill : anomalies.stalledMigration).of("g1"),
        () =>
          step.action === "backfill"
            ? `g1 had finished step ${number}, and the operator retransmitted it. Expected BackfillDone again, got none`
            : `the operator retransmitted step ${number} (${step.action}) when every request from earlier ` +
              "steps had finished. Expected SetPhaseOk, even if later requests are in flight, got none",
      );
    }
    step.wasDelivered = true;
    step.deliveredMs ??= this.#node.nowMs;
  }

  #startChange(step: StartedStep, mode: GatewayMode): void {
    this.#change = step;
    this.latestMode = mode;
    for (const request of this.#requests.open) {
      // A request may have waited for the previous acknowledgment, and then for a batch.
      const hasWaited = Math.max(request.arrivedMs, this.#ackedMs) + maxBatchMs <= this.#node.nowMs;
      const hasStarted = hasWaited || request.write !== undefined;
      const isAffected = mode !== "newOnly" && (mode !== "freeze" || request.message.type === "Put");
      request.mustDrain = hasStarted && isAffected && !request.isLost;
      if (!request.mustDrain) request.modes.push(mode);
      if (isAffected && !request.isLost) request.overlap = { step: step.step, mode: this.ackedMode };
    }
  }

  /** Only a duplicate has to be acknowledged, and only if no request could be holding it up. */
  #mustAcknowledge({ action, deliveredMs, ackedBy }: StartedStep): boolean {
    if (action === "backfill") return ackedBy === this.#node.incarnation;
    if (deliveredMs === undefined || deliveredMs + maxBatchMs > this.#node.nowMs) return false;
    return this.#requests.open.every(
      ({ isLost, arrivedMs }) => !isLost && arrivedMs >= deliveredMs + maxBatchMs,
    );
  }

  onAcknowledge(type: "SetPhaseOk" | "BackfillDone", number: number): void {
    const step = this.started.find((other) => other.step === number && other.wasDelivered);
    if (!step || (step.action === "backfill") !== (type === "BackfillDone"))
      fail(
        anomalies.strayMessage.of("g1"),
        `g1 sent ${type} for step ${formatValue(number)}, but it has received no such step`,
      );
    if (step === this.#change) this.#finishChange(step);
    else if (step.action === "backfill" && step === this.current) this.#checkBackfill(step);
    step.ackCount++;
    step.ackedBy = this.#node.incarnation;
  }

  #finishChange({ step, action }: StartedStep): void {
    const { open } = this.#requests;
    for (const request of open) {
      const { mustDrain, isLost, write } = request;
      const mayBeDone = this.#requests.allowHeldDone(request);
      if (!mustDrain && !(action === "freeze" && write && !isLost)) continue;
      const anomaly = anomalies.notDrained.of(request.message.key);
      const text = `g1 acknowledged step ${step} (${action}) while ${describeRequest(request)} was in flight`;
      if (!mayBeDone) fail(anomaly, text);
      this.#node.expectWithin(
        0,
        () => !open.includes(request),
        anomaly,
        () => text,
      );
    }
    this.#change = undefined;
    this.ackedMode = this.latestMode;
    this.#ackedMs = this.#node.nowMs;
    for (const request of open) {
      request.modes = [this.ackedMode];
      this.#requests.expectProgress(request, this.mayWait);
    }
  }

  #checkBackfill({ step, rows }: StartedStep): void {
    const missing = rows.filter((row) => !this.#calls.isReplicated(row));
    if (missing.length === 0) return;
    fail(
      anomalies.incompleteBackfill.of(missing[0]?.key),
      `g1 sent BackfillDone for step ${step}, but the new store hasn't acknowledged ${missing.length} of ` +
        `the ${rows.length} rows that the old one had when that step began, such as ${formatValue(missing[0])}`,
    );
  }
}

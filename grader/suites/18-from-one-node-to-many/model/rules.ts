import { app, type NodeId } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type { GatewayConfig, GatewayMessage, Reply, RpcRequest } from "#protocol/18-from-one-node-to-many";
import type { NodeDriver } from "../../../testkit/index.ts";
import { CallBudget } from "./call-budget.ts";
import { ClientRequests } from "./client-requests.ts";
import { StepRules } from "./steps.ts";
import { describeCall, fail, type StoreCall, StoreCalls, type StoreName } from "./store-calls.ts";

const requestTypes = ["Read", "Write", "PutIfNewer", "Scan"];

/** The contract of a gateway. It judges each message that the gateway sends by those that it has received. */
export class GatewayRules {
  readonly calls: StoreCalls;
  readonly requests: ClientRequests;
  readonly steps: StepRules;
  readonly #budget = new CallBudget();
  readonly #config: GatewayConfig;

  constructor(node: NodeDriver<GatewayMessage>, config: GatewayConfig) {
    this.#config = config;
    this.calls = new StoreCalls(node, config.retryMs, (call) => this.#isNeeded(call));
    this.requests = new ClientRequests(node, this.calls);
    this.steps = new StepRules(node, this.calls, this.requests);
  }

  /** A gateway may abandon a call whose purpose has been served, or that belongs to a superseded backfill. */
  #isNeeded({ request, key, index }: StoreCall): boolean {
    if (request.type === "Write") return true;
    if (request.type === "Read") return this.requests.listGets(key).some((get) => get.firstCall <= index);
    if (request.type === "PutIfNewer" && this.calls.isReplicated(request.row)) return false;
    const { backfillCount, current } = this.steps;
    return backfillCount === 0 || (backfillCount === 1 && current?.action === "backfill");
  }

  onCrash(): void {
    this.calls.pending.clear();
    this.#budget.hasCrashed = true;
    this.steps.onCrash();
  }

  onDeliver(message: GatewayMessage): void {
    if (message.type === "Reply") {
      this.#onReply(message);
    } else if (message.type === "Put" || message.type === "Get") {
      this.#budget.onRequest(message);
      this.requests.expectProgress(this.requests.add(message, this.steps.listModes()), this.steps.mayWait);
    } else if ("step" in message) {
      this.steps.onDeliver(message.step);
    }
  }

  #onReply(reply: Reply): void {
    const completed = this.calls.onReply(reply);
    this.#budget.onReply(this.calls.find(reply.id) as StoreCall, reply.rows, completed !== undefined);
    if (completed?.key === undefined || this.calls.hasPending(completed.key)) return;
    for (const request of this.requests.open)
      if (request.message.key === completed.key) this.requests.expectProgress(request, this.steps.mayWait);
  }

  onSend(to: NodeId, message: GatewayMessage): void {
    const config = this.#config;
    if (to === app && message.type === "Done") this.requests.onDone(message);
    else if (to === config.operator && (message.type === "SetPhaseOk" || message.type === "BackfillDone"))
      this.steps.onAcknowledge(message.type, message.step);
    else if ((to === config.old || to === config.new) && requestTypes.includes(message.type))
      this.#onCall(to === config.old ? "old" : "new", message as RpcRequest);
    else if (to !== "g1")
      fail(`g1 sent ${formatMessage(message)} to ${to}, which doesn't handle that message`);
  }

  #onCall(store: StoreName, request: RpcRequest): void {
    const call = this.calls.onSend(store, request);
    if (request.type === "Write") this.requests.checkWrite(call);
    if (call.sendCount > 1) return;
    if (request.type === "Read") this.requests.checkRead(call);
    if (request.type === "PutIfNewer" && this.#isOnlyProxy())
      fail(
        `g1 sent ${describeCall(call)} in phase old. Expected it to use only the old store (invariant 10)`,
      );
    this.#budget.check(call, this.steps.backfillCount);
  }

  #isOnlyProxy(): boolean {
    const { ackedMode, latestMode, started } = this.steps;
    return (
      ackedMode === "old" && latestMode === "old" && started.every(({ action }) => action !== "backfill")
    );
  }
}

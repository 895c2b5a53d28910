import {
  assertEqual,
  assertThat,
  type CrashWorkload,
  checkCrashSweep,
  fail,
  largeCount,
  maxBatchMs,
  RestartableHarness,
  skipAhead,
  vary,
  waitFor,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type { Exercise, GatewayMessage, Read, Row, RpcRequest } from "#protocol/18-from-one-node-to-many";
import { anomalies } from "../rules.ts";
import { type GatewayMode, toMessage } from "../scenarios/operator.ts";
import { Store } from "../scenarios/stores.ts";

/** The node IDs differ from those in the text, to catch gateways that hard-code them. */
export const config = { old: "s1", new: "s2", operator: "lead", retryMs: 60 };

/** A request that the gateway has sent, and the store that it is addressed to. */
export interface SentRequest {
  readonly store: "old" | "new";
  readonly request: RpcRequest;
}

/** Runs one gateway against two stores. The test plays the application, the operator and the network. */
export class GatewayHarness extends RestartableHarness<GatewayMessage> {
  readonly stores: { readonly old: Store; readonly new: Store };
  #seq = 0;
  /** A Get that a crash may interrupt. A gateway can forget it, or finish it at any time after the restart. */
  #optionalSeq: number | undefined;

  constructor({ Gateway }: Exercise, rows: readonly Row[] = [], self: NodeId = "g1") {
    super(() => new Gateway(config), { self, peers: [config.old, config.new, config.operator] });
    this.stores = { old: new Store(rows), new: new Store() };
  }

  get(key: string): void {
    this.node.receive(app, { type: "Get", seq: this.#seq++, key });
  }

  /** Sends a Get whose Done `finishRequests` neither expects nor minds. */
  getOptionally(key: string): void {
    this.#optionalSeq = largeCount;
    this.node.receive(app, { type: "Get", seq: this.#optionalSeq, key });
  }

  put(key: string, value: string | null): void {
    this.node.receive(app, { type: "Put", seq: this.#seq++, key, value });
  }

  /** Lets the gateway finish any batch, and then removes and returns the requests that it has sent to the stores. */
  takeRequests(): SentRequest[] {
    this.node.advance(maxBatchMs);
    const isToStore = ({ to }: { to: NodeId }) => to === config.old || to === config.new;
    const sent = this.node.sent.filter(isToStore);
    this.node.sent = this.node.sent.filter((envelope) => !isToStore(envelope));
    return sent.map(({ to, message }) => ({
      store: to === config.old ? "old" : "new",
      request: message as RpcRequest,
    }));
  }

  /** Serves requests until the gateway sends no more, and returns them without their retransmissions. */
  settle(isServed: (request: RpcRequest) => boolean = () => true): SentRequest[] {
    const byId = new Map<string, SentRequest>();
    let count = 0;
    for (let sent = this.takeRequests(); sent.length > 0; sent = this.takeRequests()) {
      assertThat(
        count < 20 * largeCount,
        anomalies.endlessRequests.of("g1"),
        `the stores have replied to ${count} requests, and g1 is still sending more`,
      );
      count += sent.length;
      for (const { store, request } of sent) {
        byId.set(request.id, { store, request });
        if (isServed(request)) this.node.receive(config[store], this.stores[store].handle(request));
      }
    }
    return [...byId.values()];
  }

  /** Serves every request, and asserts that each Get and Put so far has had a Done. */
  finishRequests(situation: string): void {
    this.settle();
    const isOptional = (message: GatewayMessage) =>
      message.type === "Done" && message.seq === this.#optionalSeq;
    const count = this.node.sent.filter(({ to, message }) => to === app && !isOptional(message)).length;
    assertEqual(
      count,
      this.#seq,
      anomalies.stalledRequest.of("g1"),
      `${situation}, and the stores then replied to everything. The number of Done messages`,
    );
  }

  hasAcked(step: number, type: "SetPhaseOk" | "BackfillDone" = "SetPhaseOk"): boolean {
    return this.node.sent.some(
      ({ to, message }) => to === config.operator && message.type === type && message.step === step,
    );
  }

  /** Sends a step until it is acknowledged, which must take at most one retransmission. */
  completeStep(step: number, mode: GatewayMode): void {
    for (let count = 0; count < 2 && !this.hasAcked(step); count++) {
      this.receiveAndSettle(config.operator, toMessage(mode, step));
      this.settle();
      if (this.#optionalSeq === undefined || this.hasAcked(step)) continue;
      // The step may be waiting for a Get that was resumed after a crash, and whose Read leaves only when a timer fires.
      this.node.advance(2 * config.retryMs);
      this.settle();
    }
    assertThat(
      this.hasAcked(step),
      anomalies.stalledMigration.of("g1"),
      `with no requests in flight, g1 received step ${step} (${mode}) twice, but sent no SetPhaseOk`,
    );
  }

  /** Infers the phase or stage from the requests for a Put, and from the result of a Get. */
  probeMode(): GatewayMode {
    this.put(vary("x"), vary("v1"));
    const sent = this.settle();
    const write = sent.find(({ request }) => request.type === "Write");
    if (write?.store !== "old") return write ? "newOnly" : "freeze";
    this.finishRequests("g1 received a Put");
    if (!sent.some(({ request }) => request.type === "PutIfNewer")) return "old";
    this.stores.old.putIfNewer({ key: vary("y"), version: 2, value: "from old" });
    this.stores.new.putIfNewer({ key: vary("y"), version: 1, value: "from new" });
    this.get(vary("y"));
    this.finishRequests("g1 received a Put and a Get");
    const isFromNew = this.node.sent.some(
      ({ message }) => message.type === "Done" && message.value === "from new",
    );
    return isFromNew ? "new" : "dualWrite";
  }
}

/** Creates a gateway that has acknowledged these modes as steps 1, 2 and so on. */
function createInMode(work: Exercise, modes: readonly GatewayMode[]): GatewayHarness {
  const harness = new GatewayHarness(work);
  for (const [i, mode] of modes.entries()) harness.completeStep(i + 1, mode);
  return harness;
}

/** Keeps a request in flight during the last change of mode, for much longer than a generated run would. */
export function checkSlowDrain(work: Exercise, type: "Get" | "Put", modes: readonly GatewayMode[]): void {
  const mode = modes.at(-1) as GatewayMode;
  const step = modes.length;
  const harness = createInMode(work, modes.slice(0, -1));
  harness.stores.old.putIfNewer({ key: vary("x"), version: 9, value: null });
  if (type === "Put") harness.put(vary("x"), vary("v1"));
  else harness.get(vary("x"));
  // Many other requests come and go meanwhile.
  for (let i = 0; i < largeCount; i++) harness.get(vary(`unused${i}`));
  harness.settle((request) => request.type === "Read" && request.key !== vary("x"));
  for (let count = 0; count < largeCount; count++) {
    // The old store replies near the end, and the new store only afterward.
    harness.settle((request) => count >= largeCount - 5 && request.type !== "PutIfNewer");
    harness.node.receive(config.operator, toMessage(mode, step));
    harness.node.advance(2 * config.retryMs);
    harness.node.sent = harness.node.sent.filter(({ to }) => to !== app);
    assertThat(
      !harness.hasAcked(step),
      anomalies.notDrained.of(vary("x")),
      `after ${harness.node.nowMs} ms, g1 acknowledged step ${step} (${mode}), ` +
        `although a ${type} from phase ${modes.at(-2)} was still waiting for a store`,
    );
  }
  // A busy gateway always has some request in flight. Only those about x get replies.
  harness.get(vary("y"));
  harness.put(vary("y"), vary("v2"));
  harness.node.advance(2 * config.retryMs);
  waitFor(harness.node, {
    until: () => {
      harness.settle(
        (request) => (request.type === "PutIfNewer" ? request.row : (request as Read)).key === vary("x"),
      );
      return harness.node.sent.some(({ message }) => message.type === "Done" && message.seq === 0);
    },
    paceMs: config.retryMs,
  });
  harness.receiveAndSettle(config.operator, toMessage(mode, step));
  assertThat(
    harness.hasAcked(step),
    anomalies.stalledMigration.of("g1"),
    `the operator retransmitted step ${step} (${mode}) ` +
      "when the only unfinished requests had arrived after it. Expected SetPhaseOk, got none",
  );
}

/** Sends a step while a Get is in flight, and lets the stores finish that Get in the same instant. */
function drainAtOnce(harness: GatewayHarness, command: GatewayMessage): void {
  const { node, stores } = harness;
  harness.getOptionally(vary("unused"));
  const requests = harness.takeRequests();
  node.receive(config.operator, command);
  for (const { store, request } of requests) node.receive(config[store], stores[store].handle(request));
  node.advance(maxBatchMs);
}

/** Takes a gateway through these modes, and crashes it at every point of the last change. */
export function checkCrashPoints(work: Exercise, modes: readonly GatewayMode[]): void {
  const mode = modes.at(-1) as GatewayMode;
  const step = modes.length;
  const command = toMessage(mode, step);
  const stale = toMessage(modes.at(-2) ?? mode, Math.max(1, step - 1));
  const receiveAlone = (harness: GatewayHarness) => void harness.receiveAndSettle(config.operator, command);
  const cases = [
    { run: receiveAlone, crashesAgain: false },
    { run: receiveAlone, crashesAgain: true },
    // In the others, something else arrives while a gateway with group commit would be waiting to sync the step.
    ...[command, stale].map((second) => ({
      run(harness: GatewayHarness) {
        harness.node.receive(config.operator, command);
        harness.receiveAndSettle(config.operator, second);
      },
      crashesAgain: false,
    })),
    { run: (harness: GatewayHarness) => drainAtOnce(harness, command), crashesAgain: false },
  ];
  const workloads = cases.map(
    ({ run, crashesAgain }): CrashWorkload<GatewayMessage, GatewayHarness> => ({
      run,
      finish(harness, _node, crash) {
        harness.completeStep(step, mode);
        if (crashesAgain) {
          harness.receiveAndSettle(config.operator, stale);
          harness.crashAndRestart();
          harness.receiveAndSettle(config.operator, stale);
        }
        const actual = harness.probeMode();
        // Writing to both stores in phase old is only wasteful, and holding Puts back is only slow.
        assertEqual(
          mode === "old" && actual === "dualWrite" ? mode : actual,
          mode,
          (actual === "freeze" ? anomalies.stalledRequest : anomalies.wrongPhase).of("g1"),
          `g1 received step ${step} (${mode}), and ${crash}. It has acknowledged the ` +
            `step${crashesAgain ? ", and crashed again between two duplicates of a step" : ""}. ` +
            "The rules that it now follows",
        );
      },
    }),
  );
  checkCrashSweep(() => createInMode(work, modes.slice(0, -1)), ...workloads);
}

/** The outage is longer than any in the generated runs, and the clock is set back near its end. */
export function checkLongOutage(work: Exercise): void {
  const harness = new GatewayHarness(work);
  harness.node.clockErrorMs = 3_600_000;
  harness.put(vary("x"), vary("v1"));
  for (let round = 1; round <= largeCount; round++) {
    if (round === largeCount - 5) harness.node.clockErrorMs = 0;
    const startMs = harness.node.nowMs;
    waitFor(harness.node, {
      until: () => harness.node.sent.some(({ to }) => to === config.old),
      paceMs: config.retryMs,
    });
    if (harness.takeRequests().length === 0)
      fail(
        anomalies.noRetransmission.of("g1"),
        `a Write got no reply, but g1 didn't send it between ${startMs} ` +
          `and ${harness.node.nowMs} ms after the Put, with retryMs = ` +
          `${config.retryMs}${round >= largeCount - 5 ? ". Its clock had been set back by an hour, which doesn't affect timers" : ""}`,
      );
  }
}

/** The freeze is longer, and more Puts wait, than in any generated run. */
export function checkLongFreeze(work: Exercise): void {
  const harness = createInMode(work, ["dualWrite", "new", "freeze"]);
  for (let i = 0; i < largeCount; i++) harness.put(vary(`k${i}`), vary("v1"));
  // One call for all of this time would take a 1 ms tick for a timer that keeps setting itself.
  for (let second = 0; second < 70; second++) harness.node.advance(1_000);
  skipAhead({ harness: harness.node, advance: (ms) => harness.node.advance(ms) }, 3_530_000);
  assertThat(
    harness.takeRequests().every(({ request }) => request.type !== "Write"),
    anomalies.twoSources.of("g1"),
    `${largeCount} Puts arrived during a freeze that lasted an hour. Expected them to wait, but g1 sent a Write`,
  );
  harness.completeStep(4, "newOnly");
  harness.finishRequests(`${largeCount} Puts waited an hour for newOnly`);
}

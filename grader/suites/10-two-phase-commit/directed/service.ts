import {
  assertEqual,
  assertThat,
  type CrashWorkload,
  checkCrashSweep,
  checkNodeRuns,
  createMany,
  LargeRun,
  largeCount,
  vary,
} from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import type { Exercise, SagaStep, ServiceMessage } from "#protocol/10-two-phase-commit";
import { ServiceModel, type TransactionKind } from "../model/service.ts";
import { anomalies } from "../rules.ts";

/** Crashes the service at each point of each kind of transaction. */
export function checkServiceCrashes(work: Exercise): void {
  let transaction: ReturnType<ServiceModel["prepareTransaction"]>;
  const workloads = Object.entries(transactionKinds).map(
    ([name, kind]): CrashWorkload<ServiceMessage, ServiceModel> => ({
      description: `the service handles ${name}`,
      setUp(model) {
        transaction = model.prepareTransaction(kind);
      },
      run: () => transaction.deliver(),
      finish(model) {
        transaction.probe();
        model.finish();
      },
    }),
  );
  checkCrashSweep((random, node) => new ServiceModel(work, random, node, "crashes"), ...workloads);
}

const transactionKinds: { readonly [name: string]: TransactionKind } = {
  "a StartSaga": { isOrigin: true, amount: 10 },
  "a StartSaga that it must refuse": { isOrigin: true, amount: -100 },
  "an execute": { isOrigin: false, amount: 10 },
  "an execute that it must refuse": { isOrigin: false, amount: -100 },
  "a compensate": { isOrigin: true, amount: 10, answer: "compensate" },
  "a complete": { isOrigin: true, amount: 10, answer: "complete" },
};

/** Checks that an acknowledgment covers only its sender's events, even if one peer's ID is a prefix of another's. */
export function checkSimilarPeers(work: Exercise): void {
  const peers = ["p1", "p11"];
  checkNodeRuns<ServiceMessage, ServiceModel>(
    (random, node) => new ServiceModel(work, random, node, "none", ["p2", ...peers]),
    peers.map((peer) => ({
      description: `p2 has an event for each of ${peers.join(" and ")}, and at first only ${peer} acknowledges`,
      run(model) {
        model.reachOnly(peer);
        model.finish();
      },
    })),
  );
}

export const retryMs = 100;

/** Runs p2 with an account that holds `largeCount`, next to a p3 that acknowledges only every `ackEvery`th event. */
export function createLargeRun(work: Exercise, ackEvery: number, periodMs = retryMs) {
  const account = vary("cat");
  const received: string[] = [];
  const run = new LargeRun<ServiceMessage>({
    self: "p2",
    peers: ["p1", "p3"],
    createNode: () => new work.Service({ accounts: { [account]: largeCount }, retryMs: periodMs }),
    respond(peer, message) {
      if (peer !== "p3" || message.type !== "SagaEvent") return undefined;
      const isNext = message.seq === received.length + 1;
      if (isNext) received.push(message.sagaId);
      return isNext && message.seq % ackEvery !== 0 ? undefined : { type: "EventAck", seq: received.length };
    },
  });
  const steps: SagaStep[] = [
    { service: "p2", account, amount: -1 },
    { service: "p3", account: "eve", amount: 1 },
  ];
  const readBalance = () => {
    run.deliver(app, { type: "GetBalance", account });
    run.settle();
    return run.results.findLast((result) => result.type === "Balance")?.balance;
  };
  return { run, steps, received, readBalance };
}

/** Has p2 pass on a large backlog after a crash, and returns the run. */
export function relayBacklog(work: Exercise): LargeRun<ServiceMessage> {
  const { run, steps: rest, received, readBalance } = createLargeRun(work, 50);
  const steps = [{ service: "p1", account: "ann", amount: -1 }, ...rest];
  const ids = createMany((i) => vary(`s${i + 1}`));
  const events = ids.map(
    (sagaId, i) => ({ type: "SagaEvent", seq: i + 1, action: "execute", sagaId, steps }) as const,
  );
  for (const event of events) run.deliver("p1", event);
  run.settle();
  run.network.inFlight.length = 0;
  run.crash();
  run.runHealthy(3 * largeCount * retryMs, () => received.length >= largeCount);
  const inOrder = ids.findIndex((id, i) => received[i] !== id);
  assertThat(
    inOrder < 0,
    anomalies.lostEvent,
    `p2 applied ${largeCount} events while p3 was unreachable, and crashed. ` +
      `As its event ${inOrder + 1} to p3, expected ${ids[inOrder]}, got ${received[inOrder] ?? "nothing"}`,
  );
  run.runHealthy(3 * retryMs);
  for (const event of events.slice(0, 3)) run.deliver("p1", event);
  assertEqual(
    readBalance(),
    0,
    anomalies.wrongServiceBalance,
    `the balance after ${largeCount} debits of 1 and three old duplicates`,
  );
  return run;
}

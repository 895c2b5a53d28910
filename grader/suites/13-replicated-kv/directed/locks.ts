import {
  type CrashWorkload,
  checkCrashSweep,
  checkDirectedRuns,
  type DirectedRun,
  type RunContext,
  vary,
  waitLong,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Exercise, LockMessage } from "#protocol/13-replicated-kv";
import { FencedStoreModel } from "../model/fenced-store.ts";
import { LockServiceModel } from "../model/lock-service.ts";
import { LockWorkerModel } from "../model/lock-worker.ts";

function startStore(work: Exercise, run: RunContext) {
  const { node } = run.startNode<LockMessage, FencedStoreModel>(
    (random, driver) => new FencedStoreModel(work, random, driver, false),
  );
  const send = (type: "Read" | "Write", token: number, key = vary("x")) => {
    // One list is shorter than those before it, since a Write replaces the list.
    const items = token === 11 ? [] : [vary(`item${token}`)];
    node.deliver("w1", type === "Read" ? { type, key, token } : { type, key, token, items });
  };
  const probe = () => {
    node.settle();
    run.step("requests arrived with each token from the lowest up");
    for (const token of [8, 9, 10, 11, 12]) {
      send("Read", token);
      node.settle();
      send("Write", token);
      node.settle();
    }
  };
  return { node, send, probe };
}

const storeRequests = (["Read", "Write"] as const).flatMap((type) =>
  [9, 10, 11].map((token) => ({ type, token })),
);

/** Sends the store every pair of requests in the same millisecond, with lower, equal and higher tokens. */
export function checkTokenOrders(work: Exercise): void {
  checkDirectedRuns(
    storeRequests.flatMap((first) =>
      storeRequests.map(
        (second): DirectedRun =>
          (run) => {
            const { send, probe } = startStore(work, run);
            run.step(
              `the store got a ${first.type} with token ${first.token} ` +
                `and a ${second.type} with token ${second.token}, and a Write of another key`,
            );
            for (const { type, token } of [first, second]) send(type, token);
            send("Write", 20, vary("y"));
            probe();
          },
      ),
    ),
  );
}

/** Sends the store stale requests a week after it last heard about their key. */
export function checkIdleKey(work: Exercise): void {
  checkDirectedRuns(
    (["Read", "Write"] as const).map(
      (type): DirectedRun =>
        (run) => {
          const { node, send, probe } = startStore(work, run);
          run.step(`the store got a ${type} with token 10, and a week later a Write of another key`);
          send(type, 10);
          waitLong(node);
          send("Write", 20, vary("y"));
          probe();
        },
    ),
  );
}

/** Crashes the store during and after each kind of request, whatever came before it. */
export function checkStoreCrashes(work: Exercise): void {
  const histories = [[], [{ type: "Write", token: 9 }], [{ type: "Read", token: 10 }]] as const;
  const workloads = histories.flatMap((history) =>
    (["Read", "Write"] as const).map(
      (type): CrashWorkload<LockMessage, ReturnType<typeof startStore>> => ({
        description: `the store got a ${type} with token 10`,
        setUp({ node, send }) {
          for (const request of history) send(request.type, request.token);
          node.settle();
        },
        run: ({ send }) => send(type, 10),
        finish: ({ probe }) => probe(),
      }),
    ),
  );
  checkCrashSweep((_random, _node, run) => startStore(work, run), ...workloads);
}

/** Starts a lock service that has granted a key nine times, the last time to w1 with ID 1, half a lease ago. */
function startService(work: Exercise, run: RunContext) {
  const { model, node } = run.startNode<LockMessage, LockServiceModel>(
    (random, driver) => new LockServiceModel(work, random, driver, false),
  );
  const key = vary("x");
  const acquire = (worker: NodeId, id: number) => node.deliver(worker, { type: "Acquire", key, id });
  for (let id = 9; id > 0; id--) {
    model.sendAsHolder("Release", key);
    node.settle();
    acquire("w1", id);
    node.settle();
  }
  node.advance(model.config.leaseMs / 2);
  run.step("w1 had held the lock with id 1 for half a lease");
  const probe = () => {
    run.step("other requests arrived just before and after the end of the lease");
    for (const moment of ["held", "free"] as const) {
      node.settle();
      model.probe(key, moment);
    }
    node.settle();
  };
  return { model, node, key, acquire, probe };
}

type ServiceScene = ReturnType<typeof startService>;

interface ServiceStep {
  readonly text: string;
  run(scene: ServiceScene): void;
}

const release: ServiceStep = {
  text: "the holder released it",
  run: ({ model, key }) => model.sendAsHolder("Release", key),
};

const endings: ServiceStep[] = [
  release,
  { text: "the lease ran out", run: ({ model, node }) => node.advance(model.config.leaseMs + 100) },
  { text: "the holder renewed it", run: ({ model, key }) => model.sendAsHolder("Renew", key) },
  { text: "an earlier token was released", run: ({ model, key }) => model.sendAsHolder("Release", key, 1) },
  {
    text: "w2 acquired another key",
    run: ({ node }) => node.deliver("w2", { type: "Acquire", key: vary("y"), id: 1 }),
  },
];

const acquisitions = (
  [
    ["w1", 1],
    ["w1", 2],
    ["w1", 0],
    ["w2", 1],
  ] as const
).map(
  ([worker, id]): ServiceStep => ({
    text: `${worker} asked for it with id ${id}`,
    run: ({ acquire }) => acquire(worker, id),
  }),
);

function runServiceSteps(work: Exercise, steps: readonly ServiceStep[]): DirectedRun {
  return (run) => {
    const scene = startService(work, run);
    for (const step of steps) {
      run.step(step.text);
      step.run(scene);
    }
    scene.probe();
  };
}

/** Has each kind of worker ask for a lock right after each thing that can happen to its lease, and two ask at once. */
export function checkGrants(work: Exercise): void {
  const sequences = acquisitions.flatMap((last) => [
    ...endings.map((ending) => [ending, last]),
    ...acquisitions.map((first) => [release, first, last]),
  ]);
  checkDirectedRuns(sequences.map((steps) => runServiceSteps(work, steps)));
}

/** Does the same across a restart, and crashes the service at each point of a grant. */
export function checkServiceCrashes(work: Exercise): void {
  const crash: ServiceStep = {
    text: "the service crashed and restarted",
    run({ node }) {
      node.settle();
      node.crash();
    },
  };
  const sequences = acquisitions.flatMap((last) => endings.map((ending) => [ending, crash, last]));
  checkDirectedRuns(sequences.map((steps) => runServiceSteps(work, steps)));
  const grants = acquisitions.map(
    (next): CrashWorkload<LockMessage, ServiceScene> => ({
      description: "the service got its Release, and then w2's Acquire with id 1",
      setUp(scene) {
        release.run(scene);
        scene.node.settle();
      },
      run: ({ acquire }) => acquire("w2", 1),
      finish(scene) {
        next.run(scene);
        scene.probe();
      },
    }),
  );
  checkCrashSweep((_random, _node, run) => startService(work, run), ...grants);
}

/** Renews an earlier token so late in the current lease that an extension would outlast the allowance for lateness. */
export function checkStaleRenewal(work: Exercise): void {
  const renewal: ServiceStep = {
    text: "a quarter of a lease later, a Renew arrived with an earlier token",
    run({ model, node, key }) {
      node.advance(Math.floor(model.config.leaseMs / 4));
      model.sendAsHolder("Renew", key, 1);
    },
  };
  checkDirectedRuns([runServiceSteps(work, [renewal])]);
}

/** Asks for a lock that has been free for a week, whose next token must still exceed the old ones. */
export function checkIdleLock(work: Exercise): void {
  const week: ServiceStep = { text: "a week passed", run: ({ node }) => waitLong(node) };
  checkDirectedRuns([runServiceSteps(work, [week]), runServiceSteps(work, [release, week])]);
}

const replyTypes = ["Granted", "ReadOk", "WriteOk"] as const;

function startWorker(work: Exercise, run: RunContext) {
  const { model, node } = run.startNode<LockMessage, LockWorkerModel>(
    (random, driver) => new LockWorkerModel(work, random, driver, false, 2),
  );
  const { inFlight, delivered } = node.network;
  const keys = [...model.lists.keys()] as [string, string];
  // An item that merely contains another doesn't show that the other has been appended.
  for (const [key, list] of model.lists) list.items = [`${vary("a")} ${vary("b")} ${key}`];
  const oldReplies: { readonly from: NodeId; readonly message: LockMessage }[] = [];
  const runUntilInFlight = (type: LockMessage["type"]) =>
    node.runHealthy(6 * model.config.leaseMs, () => inFlight.some(({ message }) => message.type === type));
  return {
    model,
    node,
    keys,
    runUntilInFlight,
    /** Starts an Append. The clock reads the same each time, which exposes IDs that are made from it. */
    append(key: string, item: string) {
      node.jumpClock(-node.nowMs - node.harness.clockErrorMs);
      model.append({ key, item: item && vary(item) });
    },
    /** Loses the messages in flight, and keeps every reply so far for later. */
    keepReplies() {
      oldReplies.push(...[...delivered, ...inFlight.splice(0)].filter(({ to }) => to === model.self));
    },
    /** Before each of the worker's next requests arrives anywhere, delivers all the old replies. Then lets it finish. */
    finishAmidOldReplies() {
      run.step("at each later step, its request was lost once, and all earlier replies arrived instead");
      for (const type of ["Acquire", "Read", "Write"] as const) {
        if (!runUntilInFlight(type)) break;
        inFlight.length = 0;
        for (const { from, message } of oldReplies) node.deliver(from, message);
        node.settle();
      }
      model.finish();
    },
  };
}

/** Fences the worker at each step of an Append, or lets it go on to another, and then repeats all the old replies. */
export function checkOldReplies(work: Exercise): void {
  const takeovers = replyTypes.flatMap((type) =>
    [null, vary("c")].map(
      (rivalItem): DirectedRun =>
        (run) => {
          const worker = startWorker(work, run);
          worker.append(worker.keys[0], rivalItem ? "a" : "");
          worker.runUntilInFlight(type);
          worker.keepReplies();
          run.step(
            `a ${type} for w1 was delayed, and w2 took the lock${rivalItem ? " and appended an item" : ""}`,
          );
          worker.model.takeOver(0, rivalItem);
          // The delayed WriteOk would end the Append, so it must not arrive before the Fenced.
          if (type !== "Granted") worker.runUntilInFlight("Acquire");
          worker.finishAmidOldReplies();
        },
    ),
  );
  const successors = [0, 1].map(
    (keyIndex): DirectedRun =>
      (run) => {
        const worker = startWorker(work, run);
        worker.append(worker.keys[0], "a");
        worker.model.finish();
        worker.keepReplies();
        run.step(
          `w1 finished one Append, and got another for ${keyIndex === 0 ? "the same" : "a different"} key`,
        );
        worker.append(worker.keys[keyIndex] as string, "b");
        worker.finishAmidOldReplies();
      },
  );
  checkDirectedRuns([...takeovers, ...successors]);
}

/** Crashes the worker at each step of an Append, before and after it has been fenced, and gives it the same or another. */
export function checkWorkerCrashes(work: Exercise): void {
  const successors = [
    { text: "the same Append", keyIndex: 0, item: "a" },
    { text: "another Append for the same key", keyIndex: 0, item: "b" },
    { text: "an Append for a different key", keyIndex: 1, item: "b" },
  ];
  const cases = successors.flatMap((next) =>
    [false, true].flatMap((wasFenced) => replyTypes.map((type) => ({ next, wasFenced, type }))),
  );
  checkDirectedRuns(
    cases.map(({ next, wasFenced, type }) => (run) => {
      const worker = startWorker(work, run);
      worker.append(worker.keys[0], "a");
      if (wasFenced) {
        worker.runUntilInFlight("Read");
        worker.model.takeOver(0, null);
        worker.runUntilInFlight("Acquire");
      }
      worker.runUntilInFlight(type);
      worker.keepReplies();
      run.step(
        `w1 ${wasFenced ? "was fenced once, " : ""}crashed while a ${type} was on its way, and then got ${next.text}`,
      );
      worker.node.crash();
      worker.append(worker.keys[next.keyIndex] as string, next.item);
      worker.finishAmidOldReplies();
    }),
  );
}

/* The directed runs of a gateway, in which each step of the operator meets a request at each of its calls. */

import {
  checkNode,
  checkNodeRuns,
  maxBatchMs,
  type NodeDriver,
  type NodeRun,
  vary,
} from "#engine/testkit/index.ts";
import type { Exercise, GatewayMessage } from "#protocol/18-from-one-node-to-many";
import { type GatewayFeatures, GatewayModel } from "../model/gateway.ts";
import type { StartedStep } from "../model/steps.ts";
import type { GatewayMode } from "../scenarios/operator.ts";

type GatewayRun = NodeRun<GatewayMessage, GatewayModel>;
type Driver = NodeDriver<GatewayMessage>;

/** The steps that have been acknowledged, and the one that comes next, if any. */
interface Transition {
  readonly path: readonly GatewayMode[];
  readonly next?: StartedStep["action"];
  /** Whether a whole backfill runs just before `next`. */
  readonly followsBackfill?: boolean;
}

const phaseChanges: readonly Transition[] = [
  { path: [], next: "dualWrite" },
  { path: ["dualWrite"] },
  { path: ["dualWrite"], next: "new" },
  { path: ["dualWrite"], next: "old" },
  { path: ["dualWrite", "new"], next: "dualWrite" },
];
const cutoverChanges: readonly Transition[] = [
  { path: ["dualWrite", "new"], next: "freeze" },
  { path: ["dualWrite", "new", "freeze"], next: "newOnly" },
];

function listTransitions({ phases, backfill, cutover }: GatewayFeatures): readonly Transition[] {
  if (cutover) return cutoverChanges;
  const paths: readonly GatewayMode[][] = phases ? [["dualWrite"], ["dualWrite", "new"]] : [[]];
  if (!backfill) return phases ? phaseChanges : [{ path: [] }];
  const backfills = paths.map((path): Transition => ({ path, next: "backfill" }));
  return phases ? [...backfills, { path: ["dualWrite"], next: "new", followsBackfill: true }] : backfills;
}

const describeMode = (path: readonly GatewayMode[]) => path.at(-1) ?? "old";

function follow(g1: GatewayModel, path: readonly StartedStep["action"][]): void {
  for (const action of path) {
    g1.startStep(action);
    g1.finishStep();
  }
}

/** Serves the calls that are in flight, but not those that their replies cause. */
function runRoundTrip(node: Driver): void {
  node.settle();
  for (let hop = 0; hop < 2; hop++)
    for (const envelope of node.network.inFlight.splice(0)) node.transmit(envelope);
  node.settle();
}

/** Lets some timeouts pass, and retransmits the current step after each until it is acknowledged. */
function awaitStep(g1: GatewayModel, node: Driver, timeoutCount: number): void {
  for (let count = 0; count < timeoutCount && !g1.isStepAcknowledged; count++) {
    node.runHealthy(g1.timeScaleMs);
    g1.repeatSteps("current");
  }
}

/** Each kind of request, by the value that it writes. */
const requests = { Get: undefined, Put: "v1", delete: null } as const;

/** Holds a request up at one of its calls, while a step arrives and a Get of the same key overtakes it. */
function listHeldRequests({ path, next, followsBackfill }: Transition): GatewayRun[] {
  return Object.entries(requests).flatMap(([name, value]) =>
    ["first", "second"].map((ordinal, tripCount) => ({
      description:
        `a ${name} in ${describeMode(path)} is held up at its ${ordinal} call, if it has one, while ` +
        (followsBackfill ? "a backfill runs, and then " : "") +
        `${next ? `the step ${next} and ` : ""}a Get of the same key ${next ? "arrive" : "arrives"}`,
      run(g1: GatewayModel, node: Driver) {
        const key = vary("x");
        // The first Put and Get would make a gateway that caches what it has copied skip the other gateway's row.
        follow(g1, path.slice(0, 1));
        for (const earlier of ["v2", undefined]) {
          g1.request(key, earlier);
          g1.finishRequests();
        }
        follow(g1, path.slice(1));
        g1.writeThroughOtherGateway(key, false, vary("v3"));
        g1.request(key, value);
        node.settle();
        if (tripCount > 0) runRoundTrip(node);
        g1.blockPendingCalls();
        if (followsBackfill) {
          g1.startStep("backfill");
          awaitStep(g1, node, 10);
          // A backfill may wait for the request, which then can't span the next step.
          if (!g1.isStepAcknowledged) g1.finishStep();
        }
        if (next) g1.startStep(next);
        node.settle();
        g1.request(key);
        if (next === "freeze") g1.request(key, vary("v4"));
        for (let round = 0; round < 3; round++) {
          node.runHealthy(round === 0 ? 4 * maxBatchMs : g1.timeScaleMs);
          g1.repeatSteps("current");
        }
        g1.writeThroughOtherGateway(key, false, vary("v5"));
        g1.unblockCalls();
        g1.finishStep();
        if (next !== "freeze") g1.finishRequests();
      },
    })),
  );
}

/** Sends the earlier steps again, and then each kind of request, for a key that only the old store has and for one that neither has. */
function listStaleSteps({ path, next }: Transition, crashes: boolean): GatewayRun[] {
  const steps = next ? [...path, next] : path;
  return [
    {
      description:
        `g1 has acknowledged the steps ${steps.join(", ") || "(none)"}${crashes ? ", restarts," : ""} and gets the ` +
        "earlier ones again before several requests",
      run(g1, node) {
        follow(g1, steps);
        if (crashes) node.crash();
        g1.repeatSteps("earlier");
        node.settle();
        g1.writeThroughOtherGateway(vary("x"), false, vary("v3"));
        for (const key of [vary("x"), vary("y")])
          for (const value of Object.values(requests)) {
            g1.request(key, value);
            node.runHealthy(4 * maxBatchMs);
          }
        g1.repeatSteps("earlier");
        node.runHealthy(g1.timeScaleMs);
      },
    },
  ];
}

/** Enough rows for two pages. The model has one more, so a backfill typically makes three Scans and 12 PutIfNewers. */
const backfillKeys = Array.from({ length: 11 }, (_, i) => `row ${i}`);

/** The offsets of the calls at which a typical backfill starts or ends a page. */
const pageEdges = [0, 1, 10, 11, 13, 14];

/** It exceeds the limits that people choose for retries. */
const outageTimeouts = 110;

function startHeldBackfill(g1: GatewayModel, value: string, offset: number): void {
  for (const key of backfillKeys) g1.writeThroughOtherGateway(vary(key), false, vary(value));
  g1.blockLaterCall(offset);
  g1.startStep("backfill");
}

/** Loses one call of a backfill for a long time. */
function listBackfillOutages(): GatewayRun[] {
  return pageEdges.map(
    (offset): GatewayRun => ({
      description: `call ${offset + 1} of a backfill is lost for ${outageTimeouts} timeouts, while the operator retransmits the step`,
      run(g1, node) {
        startHeldBackfill(g1, "v1", offset);
        awaitStep(g1, node, outageTimeouts);
        g1.finishStep();
      },
    }),
  );
}

/** Loses one call of a backfill until a second backfill has started, which is then held up too. */
function listOverlappingBackfills(): GatewayRun[] {
  const overlaps = pageEdges.map(
    (offset): GatewayRun => ({
      description:
        `call ${offset + 1} of a backfill is held up until g2 has rewritten the rows and a second backfill has started, ` +
        "one of whose calls is then held up",
      run(g1, node) {
        startHeldBackfill(g1, "v1", offset);
        awaitStep(g1, node, 2);
        g1.unblockCalls();
        startHeldBackfill(g1, "v2", 1);
        awaitStep(g1, node, 4);
        g1.finishStep();
      },
    }),
  );
  const lateReply: GatewayRun = {
    description: "one call of a backfill and two of the next are held up, and then get through one at a time",
    run(g1, node) {
      startHeldBackfill(g1, "v1", 1);
      awaitStep(g1, node, 2);
      g1.blockLaterCall(2);
      startHeldBackfill(g1, "v2", 1);
      for (let count = 0; count < 3; count++) {
        awaitStep(g1, node, 4);
        g1.unblockOldestCall();
      }
      g1.finishStep();
    },
  };
  return [...overlaps, lateReply];
}

/** Holds a Get up at one of its calls while another of the same key arrives, with no change of phase. */
function listOverlappingGets(path: readonly GatewayMode[]): GatewayRun[] {
  return ["first", "second"].map((ordinal, tripCount) => ({
    description: `a Get in ${describeMode(path)} is held up at its ${ordinal} call, if it has one, while a Get of the same key arrives`,
    run(g1, node) {
      const key = vary("x");
      follow(g1, path);
      g1.writeThroughOtherGateway(key, false, vary("v1"));
      g1.request(key);
      node.settle();
      if (tripCount > 0) runRoundTrip(node);
      g1.blockPendingCalls();
      g1.request(key);
      node.runHealthy(g1.timeScaleMs);
      g1.unblockCalls();
      g1.finishRequests();
    },
  }));
}

/** Sends one type of request in each phase, with nothing in flight while the phase changes. */
export function checkSettledPhases(work: Exercise, type: "Get" | "Put", gradesMinorRules = false): void {
  const paths: readonly GatewayMode[][] = [["dualWrite"], ["dualWrite", "new"], ["dualWrite", "old"]];
  const runs = paths.map(
    (path): GatewayRun => ({
      description: `g1 has acknowledged the phase ${describeMode(path)}, and gets one ${type} at a time`,
      run(g1, node) {
        node.gradesMinorRules = gradesMinorRules;
        follow(g1, path);
        for (const value of [vary("v1"), null, ""]) {
          // A needless copy shows only with a row that the new store has, and a missing copy only with one that it lacks.
          if (type === "Get") g1.writeThroughOtherGateway(vary("y"), gradesMinorRules, value);
          for (const key of [vary("y"), vary("x")]) {
            g1.request(key, type === "Put" ? value : undefined);
            g1.finishRequests();
          }
        }
      },
    }),
  );
  if (type === "Get" && !gradesMinorRules) runs.push(...paths.flatMap(listOverlappingGets));
  checkNodeRuns<GatewayMessage, GatewayModel>(
    (random, node) => new GatewayModel(work, random, node, { phases: true }),
    runs,
  );
}

/** Tests a gateway's first backfill, while one of its calls or a client's request is held up. */
export function checkFirstBackfill(work: Exercise): void {
  checkNodeRuns<GatewayMessage, GatewayModel>(
    (random, node) => new GatewayModel(work, random, node, {}),
    [...listHeldRequests({ path: [], next: "backfill" }), ...listBackfillOutages()],
  );
}

/** Tests a gateway with the directed runs that suit its features, and then with generated sequences of events. */
export function checkGateway(work: Exercise, features: GatewayFeatures, runs: number): void {
  const { crashes = false, gradesMinorRules = false } = features;
  const transitions = gradesMinorRules ? [] : listTransitions(features);
  const directedRuns = transitions.flatMap((each) => [
    ...listStaleSteps(each, crashes),
    ...(crashes ? [] : listHeldRequests(each)),
  ]);
  if (features.backfill && !features.cutover && !gradesMinorRules)
    directedRuns.push(...listBackfillOutages(), ...listOverlappingBackfills());
  checkNodeRuns<GatewayMessage, GatewayModel>(
    (random, node) => new GatewayModel(work, random, node, { ...features, backfill: false }),
    directedRuns,
  );
  checkNode<GatewayMessage>((random, node) => new GatewayModel(work, random, node, features), {
    runs,
    gradesMinorRules,
  });
}

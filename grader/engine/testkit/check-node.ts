import type { Choices } from "./choices.ts";
import { defaultRuns } from "./context/settings.ts";
import { drawCrashPosition } from "./crash-points.ts";
import { createPairSweep } from "./event-pairs.ts";
import {
  checkProperties,
  type GeneratedCheck,
  type ModelEvent,
  type ModelOptions,
  runEvents,
} from "./generated.ts";
import { NodeDriver } from "./node-driver.ts";
import { defaultFaultWeights, maxBatchMs, type NodeModel } from "./node-model.ts";
import { createReplyFault, type ReplyFault } from "./reply-faults.ts";
import { drawTime } from "./values.ts";

const dayMs = 86_400_000;
/** The most events in a run that delays replies, each of which brings several more with it. */
const delaySteps = 16;
/** The most events in a run of pairs, each of which is followed by a few pairs. */
const pairSteps = 40;

/** Options for {@link checkNode}. */
export interface NodeCheckOptions extends ModelOptions {
  /**
   * Sets {@link NodeDriver.gradesMinorRules}. Use it only in a test under the heading "Costs and conventions", or
   * for rules that the part `teaches`.
   *
   * @default false
   */
  readonly gradesMinorRules?: boolean;
}

/**
 * Tests one node with generated sequences of events, and checks its contract after each one.
 *
 * `createModel` is called at the start of every run, and should draw the configuration as well. The model's own events
 * are mixed with the faults in {@link defaultFaultWeights}. Most events are followed by enough time for the node to
 * finish a batch, but some arrive in bursts. A few more runs withhold and delay each type of reply in turn,
 * and make each pair of events happen in the same instant.
 *
 * @example
 * test("the acceptor follows its contract", () =>
 *   checkNode<AcceptorMessage>((random, node) => new AcceptorModel(work, random, node)));
 */
export function checkNode<Message>(
  createModel: (random: Choices, node: NodeDriver<Message>) => NodeModel<Message>,
  options: NodeCheckOptions = {},
): void {
  const { runs = defaultRuns, steps, gradesMinorRules = false } = options;
  const eventOptions = {
    delay: { steps: Math.min(steps ?? delaySteps, delaySteps) },
    // These runs are few, so each has to make the node send every type of request.
    withhold: { ...options, isThorough: true },
    // This keeps the pairs to about a twentieth of the test's events.
    pairs: { steps: Math.min(steps ?? pairSteps, pairSteps, Math.ceil(runs / 5)), isThorough: true },
  };
  const createCheck =
    (sweep?: ReplyFault | "pairs"): GeneratedCheck =>
    (random, trace) => {
      const node = new NodeDriver<Message>();
      node.gradesMinorRules = gradesMinorRules;
      const model = createModel(random, node);
      const continueSweep =
        sweep === "pairs"
          ? createPairSweep(random, node, model)
          : sweep && createReplyFault(sweep, random, node, model);
      if (sweep && !continueSweep) return;
      // A clock that starts at 0 has no room to jump back.
      const clockMs = model.faultWeights?.clockJump === 0 ? 0 : drawTime(random);
      node.start(model, { seed: random.int(1_000_000), clockMs }, trace);
      const burstProbability = random.pickBias([0.01, 0.2, 0.7]);
      const events = continueSweep ? model.events : { ...model.events, ...createFaults(random, node, model) };
      runEvents(random, events, sweep ? eventOptions[sweep] : options, () => {
        if (!random.chance(burstProbability)) node.settle();
        model.check?.();
        continueSweep?.();
      });
      if (!sweep && model.busyEvents && steps !== 0 && random.chance(0.25)) keepBusy(node, model);
      node.plannedCrash = undefined;
      node.settle();
      model.finish?.();
      node.settle();
    };
  const sweeps = [
    { property: createCheck("delay"), runs: runs / 10, series: "delay" },
    { property: createCheck("withhold"), runs: runs / 40, series: "withhold" },
    { property: createCheck("pairs"), runs: runs / 200, series: "pairs" },
  ];
  checkProperties([{ property: createCheck(), runs }, ...(steps === 0 ? [] : sweeps)]);
}

function keepBusy<Message>(node: NodeDriver<Message>, model: NodeModel<Message>): void {
  if (model.faultWeights?.wait === 0) return;
  node.plannedCrash = undefined;
  for (const event of model.busyEvents?.flatMap((name) => model.events[name] ?? []) ?? []) {
    node.runBusy(() => {
      if (event.weight > 0 && (event.isEnabled?.() ?? true)) event.run();
      node.settle();
      model.check?.();
    });
  }
}

type FaultEvents = { readonly [name in keyof typeof defaultFaultWeights]: Omit<ModelEvent, "weight"> };

function createFaults<Message>(
  random: Choices,
  node: NodeDriver<Message>,
  model: NodeModel<Message>,
): { [name: string]: ModelEvent } {
  const { network } = node;
  const { timeScaleMs } = model;
  const hasMessages = () => network.inFlight.length > 0;
  const transmit = (envelope: ReturnType<typeof network.take>) => envelope && node.transmit(envelope);
  const drawSurvivingWrites = () => random.pick([0, 0, -1, random.int(2 ** 30)]);
  const drawDownMs = () => (random.chance(0.3) ? random.size(0, 30 * timeScaleMs) : 0);
  const jumpClock = () =>
    node.jumpClock(random.pick([1, -1]) * timeScaleMs * random.size(1, Math.ceil(dayMs / timeScaleMs)));
  const faults: FaultEvents = {
    deliver: { isEnabled: hasMessages, run: () => transmit(network.take(random)) },
    drop: { isEnabled: hasMessages, run: () => network.take(random) },
    duplicate: {
      isEnabled: () => network.delivered.length > 0,
      run: () => transmit(network.pickDelivered(random)),
    },
    wait: { run: () => node.advance(random.between(1, 3 * timeScaleMs)) },
    healthyPeriod: {
      run: () => node.runHealthy(random.size(4 * maxBatchMs, 4 * maxBatchMs + 3 * timeScaleMs)),
    },
    outage: {
      run() {
        // A jump matters most while the node is waiting for something.
        if (model.faultWeights?.clockJump !== 0 && random.chance(0.3)) jumpClock();
        runOutage(node, model, timeScaleMs * random.size(3, 300));
      },
    },
    clockJump: { run: jumpClock },
    crash: { run: () => node.crash(drawSurvivingWrites(), drawDownMs()) },
    crashInHandler: {
      run() {
        // Waiting for a handler with several writes aims the crash at rare ones, such as a compaction.
        node.plannedCrash = {
          minWrites: random.pick([0, 1, 1, 2, 3]),
          position: drawCrashPosition(random),
          survivingWrites: drawSurvivingWrites(),
          downMs: drawDownMs(),
        };
      },
    },
  };
  const totalWeight = Object.values(model.events).reduce((total, { weight }) => total + weight, 0) || 1;
  const percentages = { ...defaultFaultWeights, ...model.faultWeights };
  return Object.fromEntries(
    Object.entries(faults).map(([name, event]) => {
      const weight = (totalWeight * percentages[name as keyof FaultEvents]) / 100;
      return [`fault:${name}`, { ...event, weight }];
    }),
  );
}

function runOutage<Message>(
  node: NodeDriver<Message>,
  { self, retries }: NodeModel<Message>,
  ms: number,
): void {
  node.runOutage(ms);
  const work = retries?.describeWork();
  if (!retries || work === undefined) return;
  const silentMs = Math.min(ms, node.nowMs - node.lastSendMs);
  if (silentMs <= retries.paceMs + maxBatchMs) return;
  const { lastSendMs } = node;
  node.expectAtPace(
    retries.paceMs - silentMs,
    () => node.lastSendMs > lastSendMs || retries.describeWork() === undefined,
    retries.anomaly,
    () =>
      `${self} hasn't finished ${work}, but it sent nothing in the last ${silentMs} ms of a ${ms} ms outage. ` +
      `Expected a retry at least every ${retries.paceMs} ms`,
  );
  node.advance(0);
}

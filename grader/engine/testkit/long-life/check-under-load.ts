import { Stream } from "#lib/random";
import type { Adversary, NodeId } from "#lib/sim";
import { pluralize } from "#lib/text";
import type { Trace } from "#lib/trace";
import { fail } from "../assert.ts";
import type { Choices } from "../choices.ts";
import { checkDirectedRuns } from "../directed-runs.ts";
import { varyNumber } from "../values.ts";
import { record } from "./check-long-life.ts";
import { LifeClients } from "./clients.ts";
import type { SendAsPeer, ServingSystem } from "./definition.ts";
import { explainStop } from "./explain-stop.ts";
import { awaitService } from "./phases.ts";

type DefineSystem<Message> = (send: SendAsPeer<Message>) => ServingSystem<Message>;

/** A stretch of a load. The seed chooses a size of up to a fifth more. */
interface LoadPhase {
  readonly size: number;
  /** The mean time between two requests, in ms. It is 0 for a burst. */
  readonly gapMs: number;
}

/** What one run does to the system. Every seed has all of these, so that no mark is left to luck. */
interface LoadPlan {
  readonly phases: readonly LoadPhase[];
  /** Whether it has every kind of operation, and a network that delays, repeats and loses a few messages. */
  readonly isMixed: boolean;
  /** The time for which a sync keeps a node busy, in ms. Requests then queue up beyond the node's capacity. */
  readonly syncMs: number;
}

const plans: readonly LoadPlan[] = [
  { isMixed: false, syncMs: 0, phases: [{ size: 260, gapMs: 0 }] },
  {
    isMixed: true,
    syncMs: 0,
    phases: [
      { size: 130, gapMs: 1.5 },
      { size: 90, gapMs: 0 },
    ],
  },
  {
    isMixed: true,
    syncMs: 2,
    phases: [
      { size: 20, gapMs: 6 },
      { size: 130, gapMs: 0.25 },
    ],
  },
];

/** The pause after each phase, in ms. */
const restMs = 30;
/** The number of messages in a second at which the simulator reports a flood. */
const floodSize = 10_000;

/**
 * Checks a system's invariants under bursts and sustained loads. Give it `checkClaims` as one of them, and list first the
 * operation that writes most. A node named n3 is farther away than the others.
 * The system may refuse or delay any request under load, but must serve again afterward.
 *
 * @throws AssertionFailure if an invariant is violated, a handler fails, or the system stops serving.
 * @example
 * checkUnderLoad<CacheMessage>(() => ({
 *   ...createCache(),
 *   invariants: [checkClaims(anomalies.lostWrite, { n1: new RowClaims("n1") }, ["db"])],
 * }));
 */
export function checkUnderLoad<Message>(define: DefineSystem<Message>): void {
  checkDirectedRuns(plans.map((plan) => (run) => checkPlan(define, plan, run.random, run.trace)));
}

function checkPlan<Message>(
  define: DefineSystem<Message>,
  plan: LoadPlan,
  random: Choices,
  trace?: Trace,
): void {
  const phases = plan.phases.map(({ size, gapMs }) => {
    const maxSize = size + Math.floor(size / 5);
    return { gapMs, size: random.biasedInt(maxSize + 1, (stream) => stream.between(size, maxSize)) };
  });
  const isMixed = plan.isMixed && random.isComplicated();
  const hasFaults = plan.isMixed && random.isComplicated();
  const syncMs = random.isComplicated() ? plan.syncMs : 0;
  // A seed that was drawn would be shrunk, which takes many runs and gains nothing.
  const seed = varyNumber(1, 1, 1_000_000);
  const start = (recorder?: Trace) => {
    const network = new FlakyNetwork(new Stream(seed, "network", plan.syncMs));
    const clients = new LifeClients(define, {
      seed,
      syncMs,
      delayMs: getDelayMs,
      adversary: network,
      ...(recorder && { recorder }),
    });
    const run = () => {
      // A replicated log needs a leader before it can take any load.
      if (clients.life.isReady) clients.wait(clients.life.timeoutMs, clients.life.isReady);
      network.isFlaky = hasFaults;
      for (const [i, phase] of phases.entries())
        runPhase(clients, phase, isMixed, new Stream(seed, "load", i));
      network.isFlaky = false;
      clients.wait(clients.isIdle ? 0 : clients.life.timeoutMs, () => clients.isIdle);
      return awaitService(clients);
    };
    return { clients, network, run };
  };
  const { clients, network, run } = start();
  // Eager retries can flood an overloaded network, which breaks no guarantee. A livelock sends too little for that.
  const isFlooded = () => clients.sim.failure?.kind === "flood" && network.messageCount >= floodSize;
  let stop: ReturnType<typeof explainStop> | undefined;
  try {
    const wait = run();
    const requests = pluralize(
      phases.reduce((sum, { size }) => sum + size, 0),
      "request",
    );
    const faults = hasFaults ? ", while the network delayed, repeated and lost a few messages" : "";
    stop = wait && explainStop(clients, wait, `That followed a load of ${requests}${faults}.`);
  } catch (error) {
    if (!isFlooded()) throw error;
  } finally {
    const shown = trace && start(trace);
    if (shown && !isFlooded()) record(shown.clients.sim, shown.run, stop?.shownUntilMs);
  }
  if (stop) fail(stop.anomaly, stop.text);
}

/** If all replicas were equally near, a write that one has would be on the others too, which would hide a miscount. */
function getDelayMs(from: NodeId, to: NodeId): number {
  if (from === "n3" && to === "n2") return 12;
  return to === "n3" ? 6 : 1;
}

function runPhase<Message>(
  clients: LifeClients<Message>,
  { size, gapMs }: LoadPhase,
  isMixed: boolean,
  random: Stream,
): void {
  const { life, sim } = clients;
  const nouns = Object.keys(life.operations).slice(0, isMixed ? undefined : 1);
  // Some bugs need many operations of one kind, and others need one among many of another.
  const mix = nouns.flatMap((noun, i) =>
    new Array<string>(i === 0 ? nouns.length : random.between(1, 2)).fill(noun),
  );
  let ms = sim.now;
  for (let i = 0; i < size; i++) {
    const noun = random.pick(mix);
    ms += gapMs * (0.5 + random.next());
    sim.at(Math.floor(ms), () => clients.start(noun));
  }
  if (size > 0) sim.runUntil(Math.floor(ms) + restMs);
}

/** Delays, repeats and loses a few messages, while it is flaky. */
class FlakyNetwork implements Adversary {
  isFlaky = false;
  messageCount = 0;
  readonly #random: Stream;

  constructor(random: Stream) {
    this.#random = random;
  }

  decideFate(): ReturnType<Adversary["decideFate"]> {
    const random = this.#random;
    this.messageCount++;
    if (!this.isFlaky || !random.chance(0.2)) return undefined;
    return { lost: random.chance(0.1), extraMs: random.int(4), duplicateMs: random.between(-1, 2) };
  }

  decideCrash = (): undefined => undefined;
  decideDownMs = (): number => 0;
  decideSurvivingWrites = (): number => 0;
}

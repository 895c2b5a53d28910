import { type Cluster, parseReplay, run, type Scenario } from "#lib/nemesis";
import type { Invariant, SimEvent } from "#lib/sim";
import { formatValue, Trace, type TraceRow } from "#lib/trace";
import type { MessageFlight, NodeStep, RecordedRun, RunParams, TimerSpan } from "./worker-protocol.ts";

export type ScenarioTable = { readonly [name: string]: Scenario<object> };

/** Makes the run that the reader ordered, from its beginning. */
export function record(scenarios: ScenarioTable, work: object, { replay, untilMs }: RunParams): RecordedRun {
  const { scenario: name, seed, injectedFaults: deviations } = parseReplay(replay);
  const scenario = Object.values(scenarios).find((it) => it.name === name);
  if (!scenario) throw new Error(`There is no scenario ${name}`);
  const recorder = new Trace({ states: true });
  const watch = new Watch();
  let claims: readonly Invariant[] = [];
  const watched: Scenario<object> = {
    ...scenario,
    build: (setting) => {
      const cluster: Cluster<object> = scenario.build(setting);
      claims = cluster.invariants ?? [];
      return { ...cluster, invariants: [watch, ...claims] };
    },
  };
  const result = run(watched, work, {
    seed,
    recorder,
    untilMs,
    ...(deviations && { injectedFaults: deviations }),
  });
  const rows = [...recorder.rows()];
  const endMs = Math.min(untilMs, result.virtualMs);
  const { failure } = result;
  return {
    nodes: result.nodes,
    endMs,
    hash: result.hash,
    eventCount: result.eventCount,
    deviations: result.injectedFaults ?? [],
    flights: flightsOf(rows, watch, endMs),
    steps: watch.steps,
    changes: recorder.states.map(({ row, actor, field, text }) => ({
      ms: rows[row]?.ms ?? 0,
      node: actor,
      field,
      text,
    })),
    timers: watch.timers,
    claims: claims.map((it) => it.name),
    failure: failure && { claim: failure.invariant, message: failure.message, ms: failure.ms },
  };
}

/** Keeps what a trace does not have: the effects of each handler, and what each node waits for. It claims nothing. */
class Watch implements Invariant {
  readonly name = "";
  readonly steps: NodeStep[] = [];
  readonly timers: (TimerSpan & { endMs: number })[] = [];
  /** The handler of each event that was a message, and the handler and effect of each sending, in their order. */
  readonly taken: number[] = [];
  readonly sent: (readonly [handler: number, effect: number])[] = [];
  readonly #counts = new Map<string, number>();
  readonly #open = new Map<string, TimerSpan & { endMs: number }>();

  onEvent({ node, ms, kind, inApp, timer, effects }: SimEvent): undefined {
    const actor = inApp ? `${node}'s app` : node;
    const count = this.#counts.get(actor) ?? 0;
    if (kind !== "crash") this.#counts.set(actor, count + 1);
    if (kind === "message") this.taken.push(count);
    for (const [i, { effect }] of effects.entries()) if (effect === "send") this.sent.push([count, i]);
    if (inApp) return;
    this.steps.push({ ms, node, kind, count, effects: effects.map(({ effect }) => effect) });
    if (kind === "timer") this.#close(node, nameOf(timer), ms);
    if (kind === "crash") for (const it of this.#open.values()) if (it.node === node) it.endMs = ms;
    for (const effect of effects) {
      if (effect.effect !== "setTimer" && effect.effect !== "cancelTimer") continue;
      const name = nameOf(effect.timer);
      this.#close(node, name, ms);
      if (effect.effect === "cancelTimer") continue;
      const dueMs = ms + effect.delayMs;
      const opened = { node, name, fromMs: ms, dueMs, endMs: dueMs };
      this.#open.set(`${node} ${name}`, opened);
      this.timers.push(opened);
    }
  }

  #close(node: string, name: string, ms: number): void {
    const timer = this.#open.get(`${node} ${name}`);
    if (timer) timer.endMs = Math.min(timer.endMs, ms);
    this.#open.delete(`${node} ${name}`);
  }
}

function nameOf(timer: unknown): string {
  return formatValue((timer as { type?: unknown } | null)?.type ?? timer);
}

function flightsOf(rows: readonly TraceRow[], { sent, taken }: Watch, endMs: number): MessageFlight[] {
  const counts = new Map<string, number>();
  const flights = new Map<number, Mutable<MessageFlight>>();
  const down = new Set<string>();
  let [sentCount, takenCount] = [0, 0];
  for (const { number, kind, ms, actor: from, peer: to = "", payload, cause } of rows) {
    if (kind === "crash") down.add(from);
    if (kind === "restart") down.delete(from);
    if (kind === "send") {
      const sentBy = sent[sentCount++] ?? [0, 0];
      const count = counts.get(`${from}>${to}`) ?? 0;
      counts.set(`${from}>${to}`, count + 1);
      const message = payload as MessageFlight["message"];
      const onItsWay = { sentMs: ms, endMs: endMs + 1, isLost: false, sentBy, receivedBy: undefined };
      flights.set(number, { from, to, message, count, ...onItsWay });
    }
    let flight = kind === "message" || kind === "lost" ? flights.get(cause) : undefined;
    if (!flight) continue;
    // The network may deliver a message twice.
    if (flight.endMs <= endMs) {
      flight = { ...flight };
      flights.set(number, flight);
    }
    flight.isLost = kind === "lost";
    if (down.has(flight.to)) flight.isReceiverDown = true;
    flight.receivedBy = flight.isLost ? undefined : taken[takenCount++];
    // What the network loses is lost at once: it is drawn as if it came half the way.
    flight.endMs = flight.isLost && ms === flight.sentMs ? ms + 10 : ms;
  }
  return [...flights.values()].filter(({ from, to }) => from !== to);
}

type Mutable<Record> = { -readonly [Field in keyof Record]: Record[Field] };

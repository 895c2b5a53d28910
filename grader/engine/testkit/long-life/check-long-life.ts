import type { Simulation } from "#lib/sim";
import type { Trace } from "#lib/trace";
import { fail } from "../assert.ts";
import { checkDirectedRuns } from "../directed-runs.ts";
import { varyNumber } from "../values.ts";
import { LifeClients } from "./clients.ts";
import type { LongLife, SendAsPeer } from "./definition.ts";
import { explainStop } from "./explain-stop.ts";
import { runPhases } from "./phases.ts";

type DefineLife<Message> = (send: SendAsPeer<Message>) => LongLife<Message>;

/**
 * Takes each system through a few hundred ordinary operations of each kind, and then through its outages. After each of
 * those phases, it must serve again within minutes, and still make up for its `losses`.
 * Nothing else is judged, so it may refuse or delay any request meanwhile.
 *
 * @param lives Each creates a new system, with all the state of its peers.
 * @throws AssertionFailure with the anomaly "Stopped serving" or "Stopped retrying", or if a handler fails.
 * @example
 * checkLongLife<CacheMessage>(() => ({
 *   server: "n1",
 *   nodes: { n1: () => new Cache({ store: "db" }) },
 *   peers: ["db"],
 *   respond: (message) => (message.type === "Fetch" ? { type: "Row", id: message.id } : undefined),
 *   operations: { read: (id) => [{ request: { type: "Get", id }, reply: { type: "Got", id }, ok: { isOk: true } }] },
 *   outages: [{ description: "db was unreachable", drops: () => true }],
 *   timeoutMs: 500,
 * }));
 */
export function checkLongLife<Message>(...lives: DefineLife<Message>[]): void {
  checkDirectedRuns(lives.map((define) => (run) => checkLife(define, run.trace)));
}

function checkLife<Message>(define: DefineLife<Message>, trace: Trace | undefined): void {
  // A seed that was drawn would be shrunk, which takes many runs and gains nothing.
  const seed = varyNumber(1, 1, 1_000_000);
  const startOver = () => new LifeClients(define, { seed });
  const attempt = (onlyOutage?: number) => {
    const clients = startOver();
    const wait = runPhases(clients, startOver, onlyOutage);
    return wait && { onlyOutage, outageIndex: wait.outage?.index, ...explainStop(clients, wait) };
  };
  let stop: ReturnType<typeof attempt>;
  try {
    stop = attempt();
    // A long trace is slow to show, so it leaves out the earlier phases if the failure can do without them.
    if (trace && stop?.outageIndex !== undefined) stop = attempt(stop.outageIndex) ?? stop;
  } finally {
    if (trace) {
      const clients = new LifeClients(define, { seed, recorder: trace });
      record(clients.sim, () => runPhases(clients, startOver, stop?.onlyOutage), stop?.shownUntilMs);
    }
  }
  if (stop) fail(stop.anomaly, stop.text);
}

/** Repeats a run for its trace, without the minutes of waiting that follow `untilMs`. */
export function record(sim: Simulation, run: () => void, untilMs?: number): void {
  const end = new Error("The rest of the run isn't recorded");
  if (untilMs !== undefined)
    sim.at(untilMs + 1, () => {
      throw end;
    });
  try {
    run();
  } catch (error) {
    if (error !== end) throw error;
  }
}

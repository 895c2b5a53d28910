import { History } from "#lib/history";
import { type Scenario, scenario } from "#lib/nemesis";
import type { AnyNode } from "#lib/sim";
import type { Exercise, ServerMessage } from "#protocol/01-first-node";
import { type Asked, Endpoint, toServer } from "./clients.ts";
import { manyAsks, steady } from "./clusters.ts";

/* Calm runs for the chapter's figures: a reader adds the faults. */

const faultsMs = 1_000;

/** c1 puts ten seats on sale, takes two, and asks how many are left. */
function boxOffice(name: string, server: (work: Exercise) => AnyNode): Scenario<Exercise> {
  return scenario<Exercise>({
    name,
    faultsMs,
    healMs: 0,
    build({ random }) {
      const history = new History<Asked, number>();
      const c1 = new Endpoint<ServerMessage>(
        { self: "c1", server: "s1" },
        steady(3, random("c1")),
        history,
        toServer,
        (index) => ({
          operation:
            index === 2
              ? { type: "Read", counter: "seats" }
              : { type: "Add", counter: "seats", amount: index === 0 ? 10 : -2 },
          withinMs: faultsMs,
          retryMs: 30,
        }),
      );
      return {
        nodes: { s1: server },
        applications: { c1 },
        invariants: [
          {
            name: "a request changes something at most once (invariant 6)",
            onEvent() {
              const left = history.operations[2]?.output;
              if (left === undefined || left === 8) return undefined;
              return `c1 took 2 seats of 10, and was told that ${left} are left.`;
            },
          },
        ],
        history,
        completed: () => history.count("ok"),
      };
    },
  });
}

export const playgrounds = {
  seats: boxOffice("01/seats", (work) => new work.Server()),
  seatsOnce: boxOffice("01/seats-once", (work) => new work.OnceServer()),
  /** c1 asks f1 for seats, and f1 asks b1. There is no time to ask twice. */
  booking: scenario<Exercise>({
    name: "01/booking",
    faultsMs,
    healMs: 0,
    build: (setting) =>
      manyAsks(setting, {
        clients: 1,
        count: 1,
        answered: 0,
        pace: () => ({ thinkMs: 0, openCount: 1, lastAtMs: 0 }),
        withinMs: [80],
        workMs: 0,
      }),
  }),
};

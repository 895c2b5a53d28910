import type { NodeId, Simulation } from "#lib/sim";
import type { FaultDecisions } from "./decisions.ts";

/** The faults that a replay string places at a time of their own: `stop(n3,1205)=500` and `cut(n3,900)=400`. Chance never draws them. */
export class PlacedFaults {
  /** Ends the faults that last at this moment. */
  readonly #ends = new Set<() => void>();

  /** Plans the faults that begin before `untilMs`, and calls `struck` when one begins. */
  constructor(
    sim: Simulation,
    decisions: FaultDecisions,
    untilMs: number,
    struck: (kind: "crash" | "partition") => void,
  ) {
    const place = (
      kind: "stop" | "cut",
      as: "crash" | "partition",
      begin: (sim: Simulation, entity: string, forMs: number) => () => void,
    ) => {
      for (const { entity, ms, forMs } of decisions.listTimedFaults(kind)) {
        if (ms >= untilMs) continue;
        sim.at(ms, () => {
          struck(as);
          this.#endsLater(sim, forMs, begin(sim, entity, forMs));
        });
      }
    };
    place("stop", "crash", stop);
    place("cut", "partition", cut);
  }

  end(): void {
    for (const end of this.#ends) end();
  }

  #endsLater(sim: Simulation, forMs: number, undo: () => void): void {
    const end = () => {
      if (this.#ends.delete(end)) undo();
    };
    this.#ends.add(end);
    sim.at(sim.now + forMs, end);
  }
}

function stop(sim: Simulation, id: NodeId, forMs: number): () => void {
  sim.crash(id);
  sim.note(id, `${id} is down for ${forMs} ms`);
  return () => sim.restart(id);
}

/** "n1|n2" are two nodes that can't reach each other. "n3&n4" is a group that can't reach the other nodes. */
function cut(sim: Simulation, entity: string, forMs: number): () => void {
  const [one = "", other] = entity.split("|");
  const group = one.split("&");
  const others = other === undefined ? sim.ids.filter((id) => !group.includes(id)) : [other];
  const links = group.flatMap((a) => others.flatMap((b) => [[a, b] as const, [b, a] as const]));
  for (const [from, to] of links) sim.blockLink(from, to);
  sim.note("", `${group.join(", ")} and ${other ?? "the others"} cannot reach each other for ${forMs} ms`);
  return () => {
    for (const [from, to] of links) sim.unblockLink(from, to);
  };
}

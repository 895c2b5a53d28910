import { type Cluster, type Scenario, scenario } from "#lib/nemesis";
import type { Context, Node, NodeId } from "#lib/sim";
import type { Exercise, Vector } from "#protocol/08-clocks";
import { byHlc, byTheClock, registerStory, type Stamper } from "./last-writer.ts";
import { phoneCall } from "./truetime.ts";

/* Calm runs for the chapter's figures: a reader adds the faults. */

const faultsMs = 1_000;

interface Letter<Stamp> {
  readonly type: "Letter";
  readonly stamp: Stamp;
}

interface Plan {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly atMs: number;
}

const letters: readonly Plan[] = [
  { from: "n1", to: "n2", atMs: 10 },
  { from: "n3", to: "n2", atMs: 20 },
  { from: "n2", to: "n3", atMs: 50 },
  { from: "n1", to: "n2", atMs: 60 },
  { from: "n3", to: "n1", atMs: 80 },
];

interface Clock<Stamp> {
  send(): Stamp;
  receive(stamp: Stamp): Stamp;
}

/** Writes its letters, and shows the timestamp of what has just happened to it. */
class Writer<Stamp> implements Node<Letter<Stamp>, Plan> {
  readonly #clock: Clock<Stamp>;
  stamp: Stamp | undefined;

  constructor(clock: Clock<Stamp>) {
    this.#clock = clock;
  }

  onStart(ctx: Context<Letter<Stamp>, Plan>): void {
    for (const plan of letters) if (plan.from === ctx.self) ctx.setTimer(plan, plan.atMs);
  }

  onTimer(ctx: Context<Letter<Stamp>, Plan>, { to }: Plan): void {
    this.stamp = this.#clock.send();
    ctx.send(to, { type: "Letter", stamp: this.stamp });
  }

  onMessage(_ctx: Context<Letter<Stamp>, Plan>, _from: NodeId, { stamp }: Letter<Stamp>): void {
    this.stamp = this.#clock.receive(stamp);
  }
}

function correspondence<Stamp>(
  name: string,
  make: (work: Exercise, self: NodeId) => Clock<Stamp>,
): Scenario<Exercise> {
  const node = (id: NodeId) => [id, (work: Exercise) => new Writer(make(work, id)) as never] as const;
  return scenario<Exercise>({
    name,
    faultsMs,
    healMs: 0,
    build: () => ({
      nodes: Object.fromEntries(["n1", "n2", "n3"].map(node)),
      completed: () => letters.length,
    }),
  });
}

/** c1 writes a draft at n1, c2 reads it at n2, writes the final text there, and reads at n1. */
function twoWrites(
  name: string,
  make: (work: Exercise) => Stamper,
  more: Partial<Cluster<Exercise>> = {},
): Scenario<Exercise> {
  const steps = [
    { client: "c1", server: "n1", value: "draft" },
    { client: "c2", server: "n2" },
    { client: "c2", server: "n2", value: "final" },
    { client: "c2", server: "n1" },
  ];
  return scenario<Exercise>({
    name,
    faultsMs,
    healMs: 0,
    build: () => ({ ...withRightClocks(registerStory(steps, make)), ...more }),
  });
}

/** Without the story's own wrong clocks. */
function withRightClocks({ script: _, ...cluster }: Cluster<Exercise>): Cluster<Exercise> {
  return cluster;
}

export const playgrounds = {
  numbers: correspondence<number>("08/letters-by-number", (work) => work.createLamportClock()),
  vectors: correspondence<Vector>("08/letters-by-vector", (work, self) => work.createVectorClock(self)),
  // A bare clock is no work of the learner's: what becomes of it is told, and not judged.
  byTheClock: twoWrites("08/writes-by-clock", () => byTheClock, { eventually: {} }),
  byHlc: twoWrites("08/writes-by-hlc", (work) => byHlc(work.createHlc(faultsMs))),
  call: scenario<Exercise>({
    name: "08/call",
    faultsMs,
    healMs: 0,
    uncertaintyMs: 50,
    build: () => withRightClocks(phoneCall(0)),
  }),
};

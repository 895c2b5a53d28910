import { History } from "#lib/history";
import { type Scenario, scenario } from "#lib/nemesis";
import type { Invariant, NodeId } from "#lib/sim";
import type { Exercise, ReplicaConfig } from "#protocol/04-quorum-store";
import { always, Client } from "./clients.ts";
import { type Action, type KeyHistory, Ledger, type Told } from "./key-history.ts";
import { plain } from "./rows.ts";

/* Calm runs for the chapter's figures: a reader adds the faults. */

const faultsMs = 2_000;

type Wish = readonly [self: NodeId, atMs: number, op: Action["op"], value?: string];

/** Three replicas, whose clients work on x as it is planned. */
function planned(
  name: string,
  config: ReplicaConfig,
  wishes: readonly Wish[],
  claims = (its: ReplicaConfig, history: KeyHistory) => new Ledger(its, history).invariants(),
): Scenario<Exercise> {
  return scenario<Exercise>({
    name,
    faultsMs,
    healMs: 0,
    build(setting) {
      const history: KeyHistory = new History<Action, Told>();
      const pace = { random: setting.random("clients"), thinkMs: 0, patienceMs: faultsMs, asks: always };
      const client = (self: NodeId) => {
        const steps = wishes
          .filter(([whose]) => whose === self)
          .map(([, atMs, op, value = null]) => ({ action: { op, key: "x", value }, atMs }));
        return [self, new Client(self, steps, history, pace)] as const;
      };
      return {
        nodes: Object.fromEntries(
          config.replicas.map((id) => [id, (work: Exercise) => new work.Replica(config)]),
        ),
        applications: Object.fromEntries(config.replicas.map(client)) as never,
        invariants: claims(config, history),
        history: history as never,
        completed: () => history.count("ok"),
      };
    },
  });
}

/** What a client notices. The replicas go on until then, so that a reader sees why. */
function staysDeleted(_: ReplicaConfig, history: KeyHistory): Invariant[] {
  return [
    {
      name: "what was deleted stays deleted (invariant 10)",
      onEvent() {
        const gone = history.operations.find(
          ({ input, outcome }) => input.op === "delete" && outcome === "ok",
        );
        const read = history.operations.find(
          (it) => gone && it.invokedMs > gone.invokedMs && typeof it.output?.value === "string",
        );
        return (
          read && `n1's delete was acknowledged, and ${read.process} has read x = ${read.output?.value}.`
        );
      },
    },
  ];
}

/** n1 writes a and then b, and n2 reads now and then. */
const writesAndReads: readonly Wish[] = [
  ["n1", 0, "put", "a"],
  ["n1", 250, "put", "b"],
  ["n2", 800, "get"],
  ["n2", 1_000, "get"],
];

export const playgrounds = {
  behind: planned("04/behind", plain, writesAndReads),
  repaired: planned("04/repaired", { ...plain, readRepair: true }, writesAndReads),
  /** x is written, deleted and read, and reads repair. */
  deleted: planned(
    "04/deleted",
    { ...plain, readRepair: true },
    [
      ["n1", 0, "put", "a"],
      ["n1", 250, "delete"],
      ["n2", 800, "get"],
      ["n3", 1_000, "get"],
    ],
    staysDeleted,
  ),
};

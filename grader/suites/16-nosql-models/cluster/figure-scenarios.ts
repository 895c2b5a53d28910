import { type Scenario, scenario } from "#lib/nemesis";
import { type Application, type Context, canonical, type Json, type NodeId } from "#lib/sim";
import type { Exercise, ReplicaMessage, Revision, StoreMessage } from "#protocol/16-nosql-models";

/* Calm runs for the chapter's text and figures: a reader adds the faults. */

interface Wish {
  readonly atMs: number;
  readonly set: { readonly [field: string]: string };
}

/** Changes some fields of Bob's card, as this device shows it. At last, looks at the card once more. */
class CardOwner implements Application<ReplicaMessage, number> {
  leaves: readonly Revision[] = [];
  readonly #self: NodeId;
  readonly #wishes: readonly Wish[];

  constructor(self: NodeId, wishes: readonly Wish[]) {
    this.#self = self;
    this.#wishes = wishes;
  }

  onStart(ctx: Context<ReplicaMessage, number>): void {
    for (const [i, { atMs }] of this.#wishes.entries()) ctx.setTimer(i, atMs);
  }

  onTimer(ctx: Context<ReplicaMessage, number>, seq: number): void {
    ctx.send(this.#self, { type: "Open", seq, id: "bob" });
  }

  onMessage(ctx: Context<ReplicaMessage, number>, _from: NodeId, message: ReplicaMessage): void {
    if (message.type !== "Opened") return;
    const { seq, leaves } = message;
    this.leaves = leaves;
    const { set } = this.#wishes[seq]!;
    if (Object.keys(set).length === 0) return;
    const [shown] = leaves;
    const body = { ...(shown?.body as { [field: string]: Json }), ...set };
    ctx.send(this.#self, {
      type: "Edit",
      seq,
      id: "bob",
      parent: shown?.line[0] ?? null,
      isDeleted: false,
      body,
    });
  }
}

/** Bob's card is on two devices. On n1, his email changes, and on n2, his phone number. They don't sync at the same moments. */
const card: Scenario<Exercise> = scenario({
  name: "16/card",
  faultsMs: 1_000,
  healMs: 0,
  build() {
    const owners = {
      n1: new CardOwner("n1", [
        { atMs: 10, set: { email: "bob@old", phone: "555" } },
        { atMs: 160, set: { email: "bob@new" } },
        { atMs: 390, set: {} },
      ]),
      n2: new CardOwner("n2", [
        { atMs: 170, set: { phone: "777" } },
        { atMs: 390, set: {} },
      ]),
    };
    const syncMs = { n1: 100, n2: 130 };
    return {
      nodes: Object.fromEntries(
        Object.entries(syncMs).map(([self, ms]) => [
          self,
          ({ Replica }: Exercise) =>
            new Replica({ peers: self === "n1" ? ["n2"] : ["n1"], syncMs: ms }) as never,
        ]),
      ),
      applications: owners as never,
      invariants: [
        {
          name: "a confirmed edit reaches every replica (invariant 4)",
          onEnd() {
            for (const [name, { leaves }] of Object.entries(owners))
              for (const change of ["bob@new", "777"])
                if (!canonical(leaves).includes(change)) return `${name} has no leaf with ${change}.`;
            return undefined;
          },
        },
      ],
      completed: () => Object.values(owners).filter(({ leaves }) => leaves.length > 0).length,
    };
  },
});

/** Alice deletes her phone number. Then the store merges the tombstone into a newer segment, while an older segment has the number. */
const deleted: Scenario<Exercise> = scenario({
  name: "16/deleted",
  faultsMs: 400,
  healMs: 0,
  build() {
    const fields = ["name", "city", "zip", "email", "theme", "language", "time zone", "font", "sound"];
    const puts: readonly (readonly [key: string, value: string | null])[] = [
      ["phone", "555-0100"],
      ...fields.map((field) => [field, "first"] as const),
      ["phone", null],
      ...fields.slice(0, 3).map((field) => [field, "second"] as const),
    ];
    let found: string | null | undefined;
    const application: Application<StoreMessage, number> = {
      onStart(ctx) {
        for (let i = 0; i <= puts.length; i++) ctx.setTimer(i, 10 * (i + 1));
      },
      onTimer(ctx, seq) {
        const [key, value] = puts[seq] ?? [];
        if (key === undefined) ctx.send("n1", { type: "Get", seq, key: "phone" });
        else ctx.send("n1", { type: "Put", seq, key, value: value ?? null });
      },
      onMessage(_ctx, _from, message) {
        if (message.type === "Value") found = message.value;
      },
    };
    return {
      nodes: { n1: ({ Store }) => new Store({ memtableSize: 2, mostSegments: 2 }) as never },
      applications: { n1: application as never },
      invariants: [
        {
          name: "a Get returns what was stored last (invariant 9)",
          onEvent: () => (found ? `phone was deleted, but a Get of phone returns ${found}.` : undefined),
        },
      ],
      completed: () => (found === undefined ? 0 : 1),
    };
  },
});

export const playgrounds = { card, deleted };

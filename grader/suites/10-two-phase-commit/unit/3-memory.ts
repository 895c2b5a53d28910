import type { TransactionId } from "#protocol/10-two-phase-commit";
import { type CoordinatorClass, CoordinatorHarness } from "./coordinator-harness.ts";

export interface ManyEnded {
  readonly c: CoordinatorHarness;
  readonly aborted: readonly TransactionId[];
  /** Committed; p1 has acknowledged it, and p2 has not. */
  readonly unacknowledged: readonly TransactionId[];
  readonly text: string;
}

/** Many transactions are open at once. Then a third aborts, a third is all done, and of the others an Ack is missing. */
export function manyEnded(Coordinator: CoordinatorClass): ManyEnded {
  const c = new CoordinatorHarness(Coordinator);
  const ids = Array.from({ length: 180 }, () => c.submit("r1", ["p1", "p2"]));
  const third = (rest: number) => ids.filter((_, i) => i % 3 === rest);
  for (const id of ids) c.yes(id, "p1");
  for (const id of third(0)) c.no(id, "p2");
  for (const id of [...third(1), ...third(2)]) c.yes(id, "p2");
  for (const id of [...third(1), ...third(2)]) c.ack(id, "p1");
  for (const id of third(2)) c.ack(id, "p2");
  c.committed("r2", ["p3"]); // Whatever is written without a sync is now safe as well.
  const text = `${ids.length} transactions of p1 and p2 were open at once, and a third of them, as ${ids[1]}, are commits that p1 has acknowledged and p2 has not`;
  return { c, aborted: third(0), unacknowledged: third(1), text };
}

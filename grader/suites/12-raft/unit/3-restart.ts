import { assertThat } from "../../../testkit/index.ts";
import type { ServerHarness } from "./server-harness.ts";

/** Fails if n1's last handler has written to its disk, or synced it. */
export function doesNotWrite(n1: ServerHarness, when: string): void {
  const writes = n1.node.effects.map(({ effect }) => effect).filter((it) => it === "write" || it === "sync");
  const times = (what: string) => {
    const count = writes.filter((it) => it === what).length;
    return count === 1 ? `one ${what}` : `${count} ${what}s`;
  };
  assertThat(
    writes.length === 0,
    `${when}. This changes neither its term nor its vote nor its log, so n1 should leave its disk alone, but its handler has ${times("write")} and ${times("sync")}`,
  );
}

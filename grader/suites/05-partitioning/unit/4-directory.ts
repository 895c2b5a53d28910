import type { DirectoryMessage } from "#protocol/05-partitioning";
import { assertThat, type RestartableHarness } from "../../../testkit/index.ts";
import { alike, map10, to } from "./4-harness.ts";

function tellsOf(message: DirectoryMessage, version: number): boolean {
  if (message.type === "MapReply") return message.map.version === version;
  return message.type === "AssignReply" && message.version === version;
}

/** The directory crashes at every effect of an Assign. `start` creates a running directory. */
export function keepsVersions(start: () => RestartableHarness<DirectoryMessage>): void {
  const assign = { type: "Assign", shard: "s1", to: "n3", expectedVersion: 9 } as const;
  for (const crash of start().listCrashPoints("a1", assign)) {
    const d = start();
    const sent = d.receiveCrashAndRestart("a1", assign, crash).before;
    const heard = sent.find(({ message }) => tellsOf(message, 10));
    const [reply] = to(d.node.receive("r1", { type: "GetMap" }), "r1").slice(-1);
    const map = reply?.type === "MapReply" ? reply.map : undefined;
    const when = `By map version 9, s1 is on n1. Assign s1 to n3 came; ${crash.text}; after its restart the map has version ${map?.version}`;
    assertThat(
      map?.version === 10 || (map?.version === 9 && !heard),
      `${when}, and it had told ${heard?.to} of version 10 (${heard?.message.type}) (invariant 6)`,
    );
    assertThat(
      map.version === 10 || map.owners.s1 === "n1",
      `${when}, in which s1 is on ${map.owners.s1}: version 9 means two maps (invariant 6)`,
    );
    assertThat(
      !heard || map.owners.s1 === "n3",
      `${when}, in which s1 is on ${map.owners.s1}, and it had sent ${heard?.message.type} (invariant 6)`,
    );
  }
  const d = start();
  d.node.receive("a1", assign);
  d.crashAndRestart();
  alike(
    to(d.node.receive("r1", { type: "GetMap" }), "r1").at(-1),
    { type: "MapReply", map: map10 },
    "The map after an Assign, a crash and a restart (invariant 6)",
  );
}

import type { NodeHarness } from "#lib/sim";
import type { DirectoryMessage, Exercise } from "#protocol/05-partitioning";
import { assertThat, crashPoints } from "../../../testkit/index.ts";
import { alike, map10, to } from "./4-harness.ts";

type Bench = NodeHarness<DirectoryMessage, unknown>;

function tellsOf(message: DirectoryMessage, version: number): boolean {
  if (message.type === "MapReply") return message.map.version === version;
  return message.type === "AssignReply" && message.version === version;
}

/** The directory crashes at every effect of an Assign. `start` gives one that runs, and `create` the object that takes over its disk. */
export function keepsVersions(start: () => Bench, create: () => InstanceType<Exercise["Directory"]>): void {
  const assign = { type: "Assign", shard: "s1", to: "n3", expectedVersion: 9 } as const;
  const untouched = start();
  untouched.receive("a1", assign);
  for (const crash of crashPoints("d", untouched.effects)) {
    const d = start();
    const sent = d.receiveAndCrash("a1", assign, crash.count, crash.kept);
    d.restart(create());
    const heard = sent.find(({ message }) => tellsOf(message, 10));
    const [reply] = to(d.receive("r1", { type: "GetMap" }), "r1").slice(-1);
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
  d.receive("a1", assign);
  d.crash("none");
  d.restart(create());
  alike(
    to(d.receive("r1", { type: "GetMap" }), "r1").at(-1),
    { type: "MapReply", map: map10 },
    "The map after an Assign, a crash and a restart (invariant 6)",
  );
}

import type { Exercise, ServerMessage } from "#protocol/13-replicated-kv";
import { checkNode } from "../../../testkit/index.ts";
import { type ServerFeatures, ServerModel } from "./server.ts";

/** Everything that a server must cope with by the end of 13.3. */
export const allFaults = { elections: true, snapshots: true, duplicates: true } as const;

export function checkServer(work: Exercise, features: ServerFeatures, runs: number): void {
  checkNode<ServerMessage>((random, node) => new ServerModel(work, random, node, features), {
    runs,
    steps: 80,
  });
}

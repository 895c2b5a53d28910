import { faultKinds, scenario } from "#lib/nemesis";
import type { Exercise } from "#protocol/09-consistency-models";
import { conversation, discussion, twoKeys } from "./cluster/discussion.ts";
import { reloads } from "./cluster/reload.ts";
import { gatewayCluster, guarantees } from "./cluster/users.ts";

const faultsMs = 1_500;

export const scenarios = {
  reload: scenario<Exercise>({ name: "09/reload", faultsMs: 0, healMs: 20_000, build: () => reloads(5) }),
  /** For a figure, in which a reader adds the faults. */
  comment: scenario<Exercise>({
    name: "09/comment",
    faultsMs: 500,
    healMs: 5_000,
    build: () => reloads(1),
  }),
  calm: scenario<Exercise>({
    name: "09/calm",
    faultsMs: 0,
    healMs: 20_000,
    build: (setting) => gatewayCluster(setting, { promised: guarantees, operations: 8, healedMs: 0 }),
  }),
  sessions: scenario<Exercise>({
    name: "09/sessions",
    faults: faultKinds,
    faultsMs,
    healMs: 20_000,
    build(setting) {
      // With all four promised, several mistakes are none. And two of them can be seen only together with monotonic reads.
      const drawn = setting
        .random("promised")
        .pick([
          ["read your writes"],
          ["monotonic reads"],
          ["monotonic reads", "monotonic writes"],
          ["monotonic reads", "writes follow reads"],
          guarantees,
        ] as const);
      return gatewayCluster(setting, { promised: drawn, operations: 12, healedMs: faultsMs + 1_500 });
    },
  }),
  conversation: scenario<Exercise>({
    name: "09/conversation",
    faults: faultKinds,
    faultsMs,
    healMs: 20_000,
    build: (setting) => discussion(setting, (self, history) => conversation(self, 30, history)),
  }),
  twoKeys: scenario<Exercise>({
    name: "09/two-keys",
    faults: faultKinds,
    faultsMs,
    healMs: 20_000,
    build: (setting) => discussion(setting, (self) => twoKeys(self, 14)),
  }),
};

import { expect, test } from "vitest";
import { faultKinds, run, scenario } from "#lib/nemesis";
import { type AnyApplication, type Json, violationOf } from "#lib/sim";
import type { Report } from "#protocol/12-raft";
import { ViewstampedLog } from "./12-raft/viewstamped-log.ts";

const faultsMs = 1_500;

/** Creates a scenario in which all members propose constantly, and short timeouts force view changes mid-commit. */
function createScenario(count: number) {
  return scenario<null>({
    name: "12/given",
    faults: faultKinds,
    faultsMs,
    healMs: 10_000,
    build() {
      const members = Array.from({ length: count }, (_, i) => `n${i + 1}`);
      const applied = new Map<number, Json>();
      const waiting = new Set(members);
      let difference: string | undefined;
      const application: AnyApplication = {
        onStart: (ctx) => ctx.setTimer(0, 0),
        onTimer(ctx, timer) {
          const atMs = timer as number;
          ctx.send(ctx.self, { type: "Propose", command: `${atMs} ${ctx.self}` });
          if (waiting.size > 0) ctx.setTimer(atMs + 25, 25);
        },
        onMessage({ self }, _, message) {
          const report = message as Report;
          if (report.type !== "Apply") return;
          const { index, command } = report;
          const first = applied.get(index) ?? command;
          applied.set(index, first);
          if (first !== command) difference = `Command ${index} is ${first}, but ${self} applied ${command}.`;
          if (Number.parseInt(String(command), 10) > faultsMs) waiting.delete(self);
        },
      };
      return {
        nodes: Object.fromEntries(
          members.map((id) => [
            id,
            () =>
              new ViewstampedLog({
                members,
                electionMinMs: 40,
                electionMaxMs: 80,
                heartbeatMs: 8,
                maxEntries: 8,
                preVote: false,
              }),
          ]),
        ),
        applications: Object.fromEntries(members.map((id) => [id, application])),
        invariants: [
          { anomaly: violationOf("all members apply the same commands"), onEvent: () => difference },
        ],
        eventually: [
          {
            anomaly: violationOf("after the faults, each member applies a new command"),
            check: () => waiting.size === 0 || `${[...waiting][0]} is still waiting.`,
          },
        ],
        completed: () => applied.size,
      };
    },
  });
}

test.each([
  [1, 5],
  [2, 5],
  [3, 40],
  [5, 10],
])("a group of %i stays safe and live under all faults", (count, runs) => {
  for (let seed = 1; seed <= runs; seed++)
    expect(run(createScenario(count), null, { seed }).failure, `seed ${seed}`).toBeUndefined();
});

import { expect, test } from "vitest";
import { faultKinds, run, scenario } from "#lib/nemesis";
import type { AnyApplication, Json } from "#lib/sim";
import type { Report } from "#protocol/12-raft";
import { ViewstampedLog } from "./viewstamped-log.ts";

const faultsMs = 1_500;

/** Each member proposes all the time, and has little patience, so that views change while commands are under way. */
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
          if (first !== command) difference = `Command ${index} is ${first}, but ${command} at ${self}.`;
          if (Number.parseInt(String(command), 10) > faultsMs) waiting.delete(self);
        },
      };
      return {
        nodes: Object.fromEntries(members.map((id) => [id, () => new ViewstampedLog(members, 40)])),
        applications: Object.fromEntries(members.map((id) => [id, application])),
        invariants: [{ name: "all members apply the same commands", onEvent: () => difference }],
        eventually: {
          "after the faults, each member applies a new command": () =>
            waiting.size === 0 || `${[...waiting][0]} still waits.`,
        },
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
])("a given log of %i agrees on each command and goes on, whatever goes wrong", (count, runs) => {
  for (let seed = 1; seed <= runs; seed++)
    expect(run(createScenario(count), null, { seed }).failure, `seed ${seed}`).toBeUndefined();
});

import { type Scenario, scenario } from "#lib/nemesis";
import type { Invariant, NodeId } from "#lib/sim";
import type { Compact, Exercise } from "#protocol/12-raft";
import { numbered } from "./config.ts";
import { RaftCluster } from "./raft-cluster.ts";
import { agreedByAnyone } from "./replication-scenarios.ts";
import { type Stage, type Story, told } from "./script-driver.ts";
import type { Change } from "./store.ts";

/*
 * The runs that the chapter shows. No suite uses them. Some check only one promise, so that the run ends with the harm, and not already
 * with the mistake that leads to it. In others, a replay string places a fault in the middle of a handler.
 */

const three = { members: numbered(3), isDurable: false };
const safe = { members: numbered(3), isDurable: true };

/** Checks only the invariant with this number. The others still follow the run, because the stage needs to know the leader. */
function onlyClaim(number: number, story: Scenario<Exercise>): Scenario<Exercise> {
  const build: Scenario<Exercise>["build"] = (setting) => {
    const cluster = story.build(setting);
    const muted = (it: Invariant): Invariant => ({
      name: it.name,
      onEvent: (event, sim) => {
        const found = it.onEvent?.(event, sim);
        const claim = (typeof found === "object" && found.invariant) || it.name;
        return claim.includes(`(invariant ${number})`) ? found : undefined;
      },
    });
    return { ...cluster, invariants: (cluster.invariants ?? []).map(muted) };
  };
  return { ...story, build };
}

/** Lets a replay string place faults in a story. */
function withFaults(story: Scenario<Exercise>): Scenario<Exercise> {
  return { ...story, faultsMs: 2_000 };
}

/** Waits until this holds, but not longer than `ms`. */
function* within(stage: Stage, ms: number, clause: string, holds: () => boolean): Story {
  const untilMs = stage.sim.now + ms;
  yield [clause, () => holds() || stage.sim.now >= untilMs];
}

const leads = (stage: Stage, id: NodeId): boolean => stage.mirror(id).leads !== undefined;

/** n1 and n2 are cut off from n3 and n4. */
function* twoHalves(stage: Stage): Story {
  stage.isolate("n1", "n2");
  yield* within(stage, 500, "n1 and n3 lead", () => leads(stage, "n1") && leads(stage, "n3"));
  stage.ask("n1");
  stage.ask("n3");
  yield* stage.pass(300);
  stage.mend();
  yield* agreedByAnyone(stage);
}

/** n1 and n3 can't reach each other, and n2 reaches both. */
function* oneInBetween(stage: Stage): Story {
  stage.cut("n1", "n3");
  yield* within(stage, 1_000, "n3 has become a candidate", () => stage.mirror("n3").term > 0);
  yield* stage.pass(200);
  stage.mend();
  yield* agreedByAnyone(stage);
}

/** n1 sends two commands only to n2. Then n1 is cut off. */
function* lateAppend(stage: Stage): Story {
  yield* stage.elect("n1", ["n2", "n3"]);
  stage.isolate("n3");
  const [first = ""] = stage.ask("n1");
  yield* stage.logged(first, ["n1"]);
  const commands = [first, ...stage.ask("n1")];
  yield* within(stage, 800, "n1 has applied both", () =>
    commands.every((it) => stage.cluster.isIncluded("n1", it)),
  );
  yield* stage.pass(100);
  stage.mend();
  stage.isolate("n1");
  const next = yield* stage.elected(["n2", "n3"]);
  yield* stage.agreed(next, ["n2", "n3"]);
  stage.mend();
  yield* agreedByAnyone(stage);
}

/** The servers apply three commands, and take a snapshot. */
function* threeCommands(stage: Stage): Story {
  yield* stage.elect("n1", ["n2", "n3"]);
  yield* stage.agreed("n1", stage.cluster.ids, 3);
  yield* stage.pass(500);
  yield* agreedByAnyone(stage);
}

/** n3 hears n1, but its answers are lost. Then n1's application takes an old snapshot. */
function* oldSnapshot(stage: Stage): Story {
  yield* stage.elect("n1", ["n2", "n3"]);
  yield* stage.agreed("n1", stage.cluster.ids);
  stage.loses = (from, to, message) => from === "n3" && to === "n1" && message.type === "AppendEntriesReply";
  yield* stage.agreed("n1", stage.cluster.ids);
  const lastIncludedIndex = stage.store("n1").lastApplied;
  yield* stage.agreed("n1", stage.cluster.ids);
  const compact: Compact = { type: "Compact", lastIncludedIndex, data: { x: "n1.1" } };
  stage.store("n1").wishes.push(compact as unknown as Change);
  yield* stage.pass(200);
  stage.loses = undefined;
  yield* agreedByAnyone(stage);
}

/** n1 was the only member at first. Now there are three. */
function* aloneAgain(stage: Stage): Story {
  yield* stage.elect("n1", []);
  yield* stage.agreed("n1", ["n1"]);
  for (const server of ["n2", "n3"]) {
    stage.change("n1", { type: "AddServer", server });
    yield [`${server} is a member`, () => stage.cluster.members.includes(server)];
  }
  yield* stage.agreed("n1", stage.cluster.ids);
  stage.crash("n1");
  stage.isolate("n1");
  const next = yield* stage.elected(["n2", "n3"]);
  yield* stage.agreed(next, ["n2", "n3"]);
  stage.restart("n1");
  yield* within(stage, 500, "n1 leads", () => leads(stage, "n1"));
  stage.ask("n1");
  yield* stage.pass(300);
  stage.mend();
  yield* agreedByAnyone(stage);
}

/** n3 is cut off for two seconds. */
function* cutOff(stage: Stage): Story {
  yield* stage.elect("n1", ["n2", "n3"]);
  yield* stage.agreed("n1", stage.cluster.ids);
  stage.isolate("n3");
  yield* stage.pass(2_000);
  stage.mend();
  yield* stage.elected();
  yield* agreedByAnyone(stage);
}

const compacting = { thinkMs: 0, atOnce: 1, keyCount: 1, compactEvery: 3, changeEvery: 0 };

/** The runs of the live figures: the leader gets a command from time to time, and the reader adds the faults. */
function playground(name: string, count: number): Scenario<Exercise> {
  const faultsMs = 2_000;
  return scenario<Exercise>({
    name,
    faultsMs,
    healMs: 3_000,
    build: (setting) =>
      new RaftCluster(setting, {
        members: numbered(count),
        isDurable: true,
        faultsMs,
        workload: { thinkMs: 250, atOnce: 1, keyCount: 2, compactEvery: 0, changeEvery: 0 },
      }).cluster(),
  });
}

export const textStories = {
  four: playground("12/four", 4),
  five: playground("12/five", 5),
  twoHalves: onlyClaim(5, told("two-halves", { ...three, members: numbered(4) }, twoHalves)),
  oneInBetween: onlyClaim(1, withFaults(told("one-in-between", safe, oneInBetween))),
  lateAppend: onlyClaim(5, withFaults(told("late-append", three, lateAppend))),
  threeCommands: withFaults(told("three-commands", { ...safe, workload: compacting }, threeCommands)),
  oldSnapshot: onlyClaim(5, told("old-snapshot", safe, oldSnapshot)),
  aloneAgain: onlyClaim(
    5,
    told("alone-again", { members: ["n1"], joining: numbered(2, 2), isDurable: true }, aloneAgain),
  ),
  cutOff: told("cut-off", safe, cutOff),
};

import { test } from "vitest";
import type { Exercise } from "#protocol/13-replicated-kv";
import * as work from "#work/13-replicated-kv";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as changes from "./unit/5-changes.ts";
import * as server from "./unit/5-watch.ts";

const exercise: Exercise = work;

test("each change has the next revision, and what changes nothing has none (invariant 5)", () =>
  changes.numbersChanges(exercise));

test("a watcher is told the changes of its keys, at any server (invariant 5)", () =>
  server.tellsWatchers(exercise.Server));

test("a watcher hears of a change once, also from a server that is behind (invariant 5)", () =>
  server.tellsNothingTwice(exercise.Server));

test("a value ends when its own time is over, and no later one with it (invariant 6)", () =>
  changes.endsOnlyWhatIsOver(exercise));

test("the leader counts the time, and a new leader counts all of it again (invariant 6)", () =>
  server.countsTheTime(exercise.Server));

test("the leader ends no value but the one that had a limit (invariants 2 and 6)", () =>
  server.endsNoOtherValue(exercise.Server));

test("watchers see every change, and no value ends too early, whatever goes wrong (invariants 5 and 6)", async () => {
  await fuzz(scenarios.watch, work, { minCompleted: 20 });
});

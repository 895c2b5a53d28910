import { test } from "vitest";
import type { Exercise } from "#protocol/05-partitioning";
import * as work from "#work/05-partitioning";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { crashStories, lossStories, scenarios } from "./scenarios.ts";
import * as mover from "./unit/5-mover.ts";
import * as older from "./unit/5-older.ts";
import * as pace from "./unit/5-pace.ts";
import * as serving from "./unit/5-serving.ts";
import * as source from "./unit/5-source.ts";
import * as target from "./unit/5-target.ts";

const { Mover, Server }: Exercise = work;

test("a server serves its own shards, and answers WrongShard for others", () => serving.serves(Server));

test("the shards of the configuration are served, even if a crash interrupts the first start", () =>
  serving.survivesFirstStart(Server));

test("a repeated change isn't made again, and gets the same answer", () => serving.makesOnce(Server));

test("a late copy of an earlier change changes nothing", () => serving.ignoresLateCopies(Server));

test("an acknowledged change survives a crash at any moment", () => serving.keepsAcknowledged(Server));

test("BeginMove makes the source send every row, a few in a message", () => source.sendsEveryRow(Server));

test("a row is sent again if it has no answer after retryMs, and only then", () =>
  pace.repeatsOnlyWhatIsMissing(Server));

test("a change during the move reaches the target", () => source.sendsChanges(Server));

test("a move ends even if clients never stop writing", () => source.endsUnderWrites(Server));

test("no Handover before the target has confirmed every row", () => source.waitsForRows(Server));

test("the Handover has the last answer of each client", () => source.handsSessionsOver(Server));

test("after the Handover, the source no longer serves, not even after a crash", () =>
  source.stopsServing(Server));

test("the source forgets nothing before Drop, and goes on until then", () => source.remembers(Server));

test("Copied goes to the mover when the target has the shard safe, and not before", () =>
  source.reportsCopied(Server));

test("after Drop, the source forgets the shard for good", () => source.forgets(Server));

test("the target confirms rows and a Handover when they are safe", () => target.confirmsWhatIsSafe(Server));

test("a row never replaces a newer one, and a deleted key stays deleted", () =>
  target.keepsNewerRows(Server));

test("the target serves when it is told to take the shard, not before, and then for good", () =>
  target.servesWhenTold(Server));

test("an empty shard moves, too", () => target.takesEmptyShard(Server));

test("late Rows and a late Handover change nothing", () => target.ignoresLateRows(Server));

test("a message of an older move changes nothing", () => older.ignoresOlderMoves(Server));

test("the mover answers with the newest map, and begins one move at a time", () => mover.begins(Mover));

test("a move goes on after a crash", () => mover.goesOn(Mover));

test("the map doesn't change before the target has the shard safe", () => mover.waitsForCopied(Mover));

test("the mover tells no map that a crash could take back", () => mover.flipsForGood(Mover));

test("Take and Drop are repeated until there is an answer, even after a crash", () =>
  mover.sendsAgain(Mover));

test("a move is over when the target serves and the source has forgotten", () => mover.ends(Mover));

test("an answer of another move changes nothing", () => mover.ignoresOtherMoves(Mover));

test("without faults, four moves end well", () => {
  runScenario(scenarios.quietMove, work, { minCompleted: 100 });
});

test("a move ends well if any one of its messages is lost", () => {
  for (const story of lossStories) runScenario(story, work, { minCompleted: 40 });
});

test("a move ends well if any node crashes when it gets a message", () => {
  for (const story of crashStories) runScenario(story, work, { minCompleted: 40 });
});

test("a shard moves while clients write to it, whatever goes wrong", async () => {
  await fuzz(scenarios.move, work, { minCompleted: 100 });
});

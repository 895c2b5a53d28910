import { test } from "vitest";
import type { Exercise } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as changes from "./unit/5-changes.ts";
import * as configurations from "./unit/5-configuration.ts";
import * as returns from "./unit/5-rejoin.ts";
import * as removal from "./unit/5-removal.ts";

const { Raft, latestMembers }: Exercise = work;

// Rules.

test("latestMembers finds the last configuration among the entries (thesis §4.1)", () =>
  changes.findsLatest(latestMembers));

test("a leader appends a Configuration entry with the new members, in their order (thesis §4.1)", () =>
  changes.appendsConfiguration(Raft));

test("a leader needs a majority of the latest configuration to commit an entry (thesis §4.1)", () => {
  changes.countsByNewest(Raft);
  configurations.keepsWhatIsCommitted(Raft);
});

test("a leader sends AppendEntries to the members of the latest configuration (thesis §4.1)", () =>
  changes.speaksToMembers(Raft));

test("a candidate needs the votes of the latest configuration in its log (thesis §4.1)", () =>
  configurations.usesWhatIsInTheLog(Raft));

test("a server returns to the configuration before if the entry is removed from its log (thesis §4.1)", () =>
  configurations.goesBackWithTheLog(Raft));

test("a leader refuses a second change until the first one is committed (thesis §4.1)", () => {
  changes.oneAtATime(Raft);
  returns.forgetsWhatWasReplaced(Raft);
});

test("a leader refuses a change until it has committed an entry of its own term (raft-dev, 2015)", () => {
  changes.notBeforeOwnEntry(Raft);
  changes.notBeforeOwnEntryAgain(Raft);
});

test("a leader accepts a change while commands aren't committed yet (thesis §4.1)", () =>
  changes.commandsMayWait(Raft));

test("a leader refuses a request that would change nothing, or remove the last member", () =>
  returns.refusesWhatIsNoChange(Raft));

test("a server that doesn't lead refuses to change the members (thesis §4.1)", () =>
  changes.leaderOnly(Raft));

test("an application hears of commands and configurations in the order of the log (§5.3)", () =>
  configurations.tellsInOrder(Raft));

test("a server knows its configuration after a crash (thesis §4.1)", () =>
  configurations.survivesCrash(Raft));

test("a server knows its configuration after it has taken a snapshot (§7)", () =>
  configurations.survivesSnapshot(Raft));

test("a snapshot contains the configuration of its last entry, not a later one (§7)", () =>
  configurations.snapshotHasItsOwn(Raft));

test("a server that installs a snapshot uses the configuration in it (§7)", () => {
  configurations.installBringsMembers(Raft);
  configurations.installReplacesMembers(Raft);
});

test("a server ignores the empty list of members in a snapshot (§7)", () =>
  configurations.emptyMembersSayNothing(Raft));

test("a leader that removes itself leads until the entry is committed (thesis §4.2.2)", () => {
  removal.removedLeadsOn(Raft);
  removal.removedSendsSnapshots(Raft);
});

test("a leader that removes itself doesn't count its own copy (thesis §4.2.2)", () =>
  removal.removedDoesNotCount(Raft));

test("a leader that removes itself leads on when only earlier entries are committed (thesis §4.2.2)", () =>
  removal.removedWaitsForThatEntry(Raft));

test("a leader steps down when its own removal is committed (thesis §4.2.2)", () => {
  removal.removedStepsDown(Raft);
  removal.removedLeavesCommandsBehind(Raft);
  returns.goesByTheLatest(Raft);
});

test("the remaining members elect a new leader among themselves (thesis §4.2.2)", () =>
  configurations.electsWithoutRemoved(Raft));

test("a removed server may start elections until its removal is committed (thesis §4.2.2)", () =>
  removal.removedStands(Raft));

test("a server that isn't a member answers like all others (thesis §4.1)", () =>
  removal.strangersAnswer(Raft));

test("a server votes for a candidate that its configuration doesn't name (thesis §4.1)", () =>
  removal.votesForStrangers(Raft));

test("a new member learns the list of members from the log (thesis §4.4)", () =>
  removal.newcomerLearns(Raft));

test("a leader sends a new member all entries, or a snapshot (thesis §4.2.1)", () =>
  removal.newcomerGetsTheLog(Raft));

test("a leader remembers only what a returning member confirmed in this term (Figure 2, matchIndex)", () => {
  returns.comesBackUnknown(Raft);
  returns.comesBackInOneTerm(Raft);
});

// Stories.

test("a cluster grows from one server to five, and shrinks again (thesis §4.1)", () => {
  runScenario(scenarios.grow, work);
  runScenario(scenarios.shrink, work);
});

test("a cluster works on after its leader has removed itself (thesis §4.2.2)", () => {
  runScenario(scenarios.leaderRemoved, work);
  runScenario(scenarios.lastCopy, work);
});

test("two changes that don't know of each other are never both committed", () => {
  runScenario(scenarios.twoChanges, work);
});

test("while the members change, clients see a single state machine", async () => {
  await fuzz(scenarios.membership, work, { minCompleted: 4 });
});

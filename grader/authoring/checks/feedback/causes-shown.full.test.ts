/* Checks that verdicts show the state behind a wrong answer, and the first violation instead of its consequence. */
import { afterAll, expect, test } from "vitest";
import { measureDiagnosis } from "#authoring/measure-diagnosis.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { Grader } from "#engine/runner/grader.ts";
import { findChapterSlug } from "#engine/runner/load-in-process.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";

const grader = await Grader.open();
afterAll(() => grader.close());

async function getVerdict(part: string, name: string): Promise<string> {
  const slug = findChapterSlug(part.slice(0, 2));
  const overlay = buildVariantOverlay(projectRoot, slug, name);
  const { verdict } = await measureDiagnosis(grader, { slug, part, overlay, base: overlay.slice(1) });
  return verdict.join(" ").replace(/\s+/g, " ");
}

test.each([
  ["07.2", "or-set-merge-shortcut", /removeItem\(.* mergeOrSets\(.*value: tea.* itemsOf\(/],
  [
    "12.4",
    "snapshot-with-the-leaders-term",
    /Wrong snapshot: n1 stored a snapshot .* as its lastIncludedTerm.* Compact .*← violation/,
  ],
  [
    "13.3",
    "sessions-not-saved",
    /restore\(.*← differs from the state at the snapshot \(call \d+\): sessions\[/,
  ],
  [
    "13.6",
    "snapshot-forgets-departed-shards",
    /Restore .*← differs from .*versions\[\d+\] = \d+ is missing.* Install /,
  ],
  ["13.6", "any-drop-counts", /Drop, move: .* frozen\[\d+\] is removed/],
  ["14.3", "rollback-frees-any-lock", /Rollback.*= \{ type: Aborted \} └ [^└]*(lock|intent)/],
  ["14.4", "retry-keeps-reads", /has received no Value of .* ← not from the snapshot at \d+/],
  ["14.4", "accepts-stale-replies", /TimestampReply .*← answers an earlier request/],
  ["15.6", "stale-zone-maps", /Entries .*amount: 50.* Select .* Next: .*patch\.ts/],
  [
    "18.1",
    "in-flight-tracked-by-key",
    /Not drained: .* SetPhaseOk step = \d+ \(gateway\.ts:\d+\) ← (violation|too early)/,
  ],
  ["19.8", "child-on-first-members", /app → n\d+ SplitRange split-s2 /],
])("the verdict on %s %s shows its cause", async (part, name, fact) => {
  expect(await getVerdict(part, name)).toMatch(fact);
});

test("the verdict on a dropped tombstone shows the compaction, and none of the test's own bookkeeping", async () => {
  const verdict = await getVerdict("16.7", "tombstones-dropped-on-the-way");
  expect(verdict).toMatch(/← the disk no longer has \[\S+, null\], from event \d+/);
  expect(verdict).toContain("memtable");
  expect(verdict).not.toMatch(/\bread (gains|loses|=)|missingKey/);
});

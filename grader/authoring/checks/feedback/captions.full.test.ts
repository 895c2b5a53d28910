import { afterAll, expect, test } from "vitest";
import { measureDiagnosis } from "#authoring/measure-diagnosis.ts";
import { findScene } from "#drawing/find-scene.ts";
import { RunAnimation } from "#drawing/player/animation.ts";
import type { AnimationKeyframe } from "#drawing/player/keyframes.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { Grader } from "#engine/runner/grader.ts";
import { findChapterSlug } from "#engine/runner/load-in-process.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import { findHandler } from "#lib/trace";

const grader = await Grader.open();
afterAll(() => grader.close());

test.each([
  ["03.4", "equal-lsn-is-behind", "replies that it is too far behind"],
  ["04.4", "delete-removes-the-row", "reports no row"],
  ["05.5", "one-shard-remembered", "sends `Done"],
  ["08.5", "no-commit-wait", "sends `Committed T1"],
  ["10.3", "missing-vote-is-yes", "sends `SubmitResult commit`"],
  ["11.2", "nacks-equal-ballot", "rejects ballot"],
  ["12.1", "denied-vote-counted", "starts to lead"],
  ["12.2", "commits-old-terms-by-counting", "although that entry is from"],
  ["12.2", "heartbeat-truncates", "discards its log from entry"],
  ["13.6", "a-move-stops-all-shards", "that it isn’t serving"],
  ["15.4", "skips-read-index", "sends `Select`"],
  ["17.1", "fails-probe-at-ack-timeout", "reports that its probe"],
  ["18.6", "conflict-means-fenced", "replies that it has been fenced"],
])(
  "in %s, the faulty keyframe of %s belongs to the decisive handler, and isn't justified",
  async (part, name, action) => {
    const slug = findChapterSlug(part.slice(0, 2));
    const overlay = buildVariantOverlay(projectRoot, slug, name);
    const { diagnosis } = await measureDiagnosis(grader, { slug, part, overlay, base: overlay.slice(1) });
    const { recording } = diagnosis!.report!.viewerData!;
    const { keyframes } = new RunAnimation(recording, await findScene(slug), { isDetailed: true });
    const decisive = findHandler(
      recording,
      recording.events.findIndex((event) => event.decisive),
    );
    const isOfDecisiveHandler = ({ mainEvent }: AnimationKeyframe) =>
      mainEvent !== undefined &&
      mainEvent.kind !== "violation" &&
      findHandler(recording, mainEvent.index) === decisive;
    const faulty = keyframes.filter(isOfDecisiveHandler).findLast(({ caption }) => caption.includes(action));
    expect(
      faulty,
      keyframes
        .slice(-6)
        .map(({ caption }) => caption)
        .join("\n"),
    ).toBeDefined();
    // If the test noticed the failure only later, marking any keyframe would be a guess.
    const isCaught = recording.events.some((event) => event.decisive && event.decisive !== "related");
    expect(keyframes.filter(({ caption }) => caption.includes("fails here"))).toEqual(
      isCaught ? [faulty] : [],
    );
    expect(faulty?.caption).not.toMatch(/, so |because/);
  },
);

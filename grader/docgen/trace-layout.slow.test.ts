import { expect, test } from "vitest";
import { RunAnimation } from "../stage/animation.ts";
import { layOutActors } from "../stage/auto-layout.ts";
import { listShownEvents } from "../stage/excerpt-stage.tsx";
import { scene } from "../stage/scenes/19-your-database.ts";
import { parseMarkdown } from "./parse-markdown.ts";
import { recordTraceSnippet } from "./trace-snippets.ts";

test("chapter 19's opening run draws its nodes in reading order", async () => {
  const work = "grader/suites/19-your-database/wrong/no-session";
  const info = `trace=19/retried-transfer seed=1 work=${work} about=Transact,Transacted`;
  const excerpt = await recordTraceSnippet(parseMarkdown(`\`\`\`text ${info}\n\`\`\`\n`).fences[0]!);
  const animation = new RunAnimation(excerpt.recording, scene, { shown: listShownEvents(excerpt) });
  const drawn = Object.entries(layOutActors(animation, 900).at)
    .filter(([id]) => /^n\d$/.test(id))
    .sort(([, a], [, b]) => a[1] - b[1] || a[0] - b[0]);
  expect(drawn.map(([id]) => id)).toEqual(["n1", "n2", "n3", "n4", "n5", "n6"]);
});

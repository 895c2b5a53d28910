/* The player takes a message's name from its type, but a hand-drawn figure spells the name itself. */
import { existsSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { listCoreChapters } from "#engine/course/chapters.ts";
import { chapterPath, exercisePath, projectRoot, suitePath } from "#engine/course/paths.ts";
import { listStills, readStillFrames } from "../stills/still-file.tsx";

const read = (path: string) => (existsSync(path) ? readFileSync(path, "utf8") : "");
const findAll = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, match = ""]) => match);

const slugs = await listCoreChapters(projectRoot);
// Chapters build on each other's protocols.
const protocols = slugs.map((slug) => read(exercisePath(projectRoot, slug, "protocol.ts")));
// A diagram may also draw a puzzle, whose code is in the chapter.
const puzzles = slugs.flatMap((slug) =>
  findAll(read(chapterPath(projectRoot, `${slug}.md`)), /```ts puzzle=(.*?)```/gs),
);
const unions = findAll([...protocols, ...puzzles].join("\n"), /type:((?:[\s|]+"\w+")+)/g);
const types = new Set(findAll(unions.join(), /(\w+)/g));
const isInformal = (label: string) => !types.has(label.replace(/[ :].*/, ""));

test("the messages on a figure's links start with their type", () => {
  const labels = listStills(projectRoot).flatMap((path) =>
    findAll(readStillFrames(path) ?? "", /class="traveler".*?<text[^>]*>([^<]+)/g),
  );
  expect(labels).toContain("GetTimestamp");
  expect(labels.filter(isInformal)).toEqual([]);
});

test("the arrows of sequence diagrams do too, except for a follower's grant of a lease, which has no code", () => {
  const labels = slugs.flatMap((slug) =>
    findAll(read(suitePath(projectRoot, slug, "figures/diagrams.tsx")), /to: \d,\s+text: "([^"]+)"/g),
  );
  expect(labels.filter(isInformal)).toEqual(["heartbeat", "lease for 2 s"]);
});

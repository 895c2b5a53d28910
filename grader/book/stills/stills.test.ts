import { statSync } from "node:fs";
import { basename, join } from "node:path";
import { renderToString } from "preact-render-to-string";
import { expect, test } from "vitest";
import { readChapterText } from "#engine/course/chapter-text.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { listLiveFigures, replaceLiveFigures } from "#engine/course/live-figures.ts";
import { projectRoot as root } from "#engine/course/paths.ts";
import { createTestFolder } from "#support/test-folder.ts";
import {
  getStillPath,
  listStills,
  readStillFrames,
  readStyleHashes,
  renderStill,
  writeStill,
} from "./still-file.tsx";

const figures = listChapters(root).flatMap((slug) =>
  listLiveFigures(readChapterText(root, slug)).map((figure) => ({ slug, figure })),
);

test("every live figure has a still, and every still has a figure", () => {
  const expected = figures.map(({ slug, figure }) => getStillPath(root, slug, figure));
  expect(listStills(root).sort(), "npm run generate stills").toEqual(expected.sort());
});

test("no chapter has a figure in a form that the book or GitHub wouldn't show", () => {
  for (const slug of listChapters(root)) {
    const rest = replaceLiveFigures(readChapterText(root, slug), () => "");
    expect(
      rest.match(/(images\/stills\/|text live=|In the book \().*/g),
      "See engine/course/live-figures.ts",
    ).toBeNull();
  }
});

test("every still gives its page a finished frame", () => {
  for (const { slug, figure } of figures) {
    const html = renderToString(renderStill(root, slug, figure)!);
    expect(html.includes("<svg") && !html.includes('<p class="waiting"'), figure).toBe(true);
  }
});

test("every still has a hash of its styles", () => {
  const hashes = readStyleHashes(root);
  expect(
    listStills(root).filter((path) => !hashes.has(basename(path))),
    "npm run generate stills",
  ).toEqual([]);
});

test("a still is rewritten only if its picture or its frames have changed", () => {
  const path = join(createTestFolder(), "still.svg");
  expect(writeStill(path, "<svg>ab</svg>", "one")).toBe(true);
  expect(writeStill(path, "<svg>ab</svg>", "one")).toBe(false);
  expect(writeStill(path, "<svg>a</svg>", "one")).toBe(true);
  expect(writeStill(path, "<svg>a</svg>", "two")).toBe(true);
  expect(readStillFrames(path)).toBe("two");
});

test("the stills take less than 3 MB", () => {
  expect(listStills(root).reduce((sum, path) => sum + statSync(path).size, 0)).toBeLessThan(3_000_000);
});

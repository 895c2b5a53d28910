import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { formatManifest } from "../course/releases/handout-manifest.ts";
import { formatStubFile } from "../course/stub-file.ts";
import { assertHandoutIsUnedited, hashSuppliedCode } from "./edited-course.ts";
import { Grader } from "./grader.ts";

const slug = "19-your-database";
const library = "lib/sim/node.ts";
const protocol = `exercises/${slug}/protocol.ts`;
const layer = "exercises/14-distributed-sql/protocol.ts";
const omittedLayer = "exercises/12-raft/protocol.ts";
const original =
  "export const size = 1;\nexport const names = { 'a': 'b' };\nexport interface Ping { id: number };\n";
const folder = createTestFolder();
let count = 0;

function createHandout(path: string, text: string | undefined): string {
  const root = join(folder, String(count++));
  const paths = [library, protocol, layer, omittedLayer];
  const files = new Map(paths.map((name) => [name, Buffer.from(original)]));
  for (const chapter of [slug, "14-distributed-sql"])
    files.set(
      `grader/suites/${chapter}/stubs.json`,
      Buffer.from(formatStubFile({ "protocol.ts": original })),
    );
  files.set(
    "handout.json",
    Buffer.from(formatManifest({ chapters: [slug], suites: "none", code: hashSuppliedCode(files) }, files)),
  );
  for (const [name, bytes] of files) writeFileAtomic(join(root, name), bytes);
  if (text === undefined) rmSync(join(root, path));
  else writeFileAtomic(join(root, path), text);
  return root;
}

test.each([
  [library, original.replace("1", "2")],
  [library, original.replace("'a'", "c")],
  [library, undefined],
  [protocol, original.replace("1", "2")],
  [protocol, `${original}export function added() {}`],
  [protocol, "export const"],
  [layer, original.replace("1", "2")],
  [omittedLayer, original.replace("1", "2")],
])("a handout isn't graded if %s is %j", async (path, text) => {
  const grader = await Grader.open({ root: createHandout(path, text) });
  onTestFinished(() => grader.close());
  await expect(grader.grade({ chapter: slug })).rejects.toThrow(
    `${path}, but a class grades with the original`,
  );
});

test.each([
  [library, original.replaceAll("\n", "\r\n")],
  ...[library, protocol, omittedLayer].map((path) => [
    path,
    '\uFEFF// My notes.\nexport const size: number =\n  (1.0)\nexport const names = {\n  a: "b",\n}\n',
  ]),
  [protocol, `import { type Node } from "#lib/sim";\n${original}export type Pong = Node;`],
  ["exercises/08-clocks/protocol.ts", "export const size = 2;"],
])("%s may be %j", (path, text) => {
  expect(() => assertHandoutIsUnedited(createHandout(path, text), slug)).not.toThrow();
});

test("a maintainer may edit lib/ and the protocols in a clone", () => {
  const root = createHandout("handout.json", undefined);
  for (const path of [library, protocol]) writeFileAtomic(join(root, path), "export const size = 2;");
  expect(() => assertHandoutIsUnedited(root, slug)).not.toThrow();
});

import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { packTar, unpackTar } from "./tar.ts";

const texts = {
  "exercises/05-partitioning/hash.ts": `// Ünïcode\n${"x".repeat(505)}\n`,
  "exercises/05-partitioning/empty.ts": "",
  "exercises/05-partitioning/ring.ts": "export const ring = 1;\n",
};

test("files survive a round trip through an archive", () => {
  expect(unpackTar(packTar(texts))).toEqual(texts);
});

test("the tar command can extract the archive", () => {
  const unpacked = execFileSync("tar", ["-xOf", "-"], { input: packTar(texts), encoding: "utf8" });
  expect(unpacked).toBe(Object.values(texts).join(""));
});

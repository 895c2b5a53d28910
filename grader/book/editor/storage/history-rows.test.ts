import { expect, test } from "vitest";
import type { PassBackup } from "#engine/course/backups/backup-store.ts";
import { describePassFiles } from "./history-rows.ts";

const toBackup = (text: string) => ({ text, time: 1, reason: "passed 04.2" });
const files: PassBackup["files"] = {
  "quorum.ts": toBackup("// Mine."),
  "hints.ts": toBackup("// The stub."),
};

test("a pass's row names each file that restoring it replaces, even with a stub", () => {
  const pass = { part: "04.2", fingerprint: 1, files };
  expect(describePassFiles(pass, () => "// Mine.")).toBe(" · replaces hints.ts");
  expect(describePassFiles(pass, (file) => files[file]!.text)).toBe("");
});

test("a pass from release 2.4 says which files it has", () => {
  expect(describePassFiles({ part: "04.2", files }, (file) => files[file]!.text)).toBe(
    " · saved by an earlier release, with only quorum.ts and hints.ts",
  );
});

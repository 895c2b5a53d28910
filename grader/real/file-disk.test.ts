import { appendFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { FileDisk } from "./file-disk.ts";

const tempDir = mkdtempSync(join(tmpdir(), "workbook-"));
afterAll(() => rmSync(tempDir, { recursive: true }));

const readKeys = (disk: FileDisk) => Object.fromEntries(disk.open().records);

test("keeps synced writes across a restart, and loses unsynced ones", () => {
  const disk = new FileDisk(join(tempDir, "one"));
  expect(readKeys(disk)).toEqual({});
  disk.write({ write: "set", records: { a: 1, b: { c: [2] } } });
  disk.write({ write: "append", entry: "first" });
  disk.sync();
  disk.write({ write: "delete", records: ["b"], set: { d: 3 } });
  disk.sync();
  disk.write({ write: "set", records: { a: 9 } });
  disk.close();
  expect(readKeys(disk)).toEqual({ a: 1, d: 3 });
  expect(disk.open().entries).toEqual(["first"]);
  expect(disk.syncCount).toBe(2);
});

test("discards a torn final line, so later writes stay readable", () => {
  const path = join(tempDir, "torn");
  const disk = new FileDisk(path);
  disk.open();
  disk.write({ write: "set", records: { a: "ä" } });
  disk.sync();
  disk.close();
  appendFileSync(path, '{"write":"set","records":{"a":');
  expect(readKeys(disk)).toEqual({ a: "ä" });
  disk.write({ write: "set", records: { b: 2 } });
  disk.sync();
  expect(readKeys(disk)).toEqual({ a: "ä", b: 2 });
  expect(readFileSync(path, "utf8").split("\n").length).toBe(3);
});

test("freezes recovered values, as the simulator does", () => {
  const disk = new FileDisk(join(tempDir, "frozen"));
  disk.open();
  disk.write({ write: "set", records: { a: { b: 1 } } });
  disk.sync();
  expect(Object.isFrozen(disk.open().records.get("a"))).toBe(true);
});

test("compacts a mostly obsolete file on open without changing its contents", () => {
  const path = join(tempDir, "long");
  const disk = new FileDisk(path);
  disk.open();
  for (let i = 0; i < 3_000; i++) disk.write({ write: "set", records: { a: i } });
  for (let i = 0; i < 5; i++) disk.write({ write: "append", entry: i });
  disk.write({ write: "dropHead", index: 2 });
  disk.sync();
  const image = disk.open();
  expect([image.records.get("a"), image.first, image.entries]).toEqual([2_999, 2, [2, 3, 4]]);
  expect(readFileSync(path, "utf8").trim().split("\n")).toHaveLength(5);
  disk.write({ write: "append", entry: 5 });
  disk.sync();
  const next = disk.open();
  expect([next.records.get("a"), next.first, next.entries]).toEqual([2_999, 2, [2, 3, 4, 5]]);
  disk.close();
});

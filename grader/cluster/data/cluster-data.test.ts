import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { store as raftStore } from "#suites/12-raft/store/index.ts";
import { store } from "#suites/19-your-database/store/index.ts";
import { ClusterData, type ClusterShape, findDataFolder } from "./cluster-data.ts";

const root = mkdtempSync(join(tmpdir(), "workbook-data-"));
vi.mock("#engine/course/paths.ts", () => ({
  chaptersRoot: "",
  statePath: (_root: string, ...names: string[]) => join(root, ...names),
}));
afterAll(() => rmSync(root, { recursive: true }));

async function create(folder: string, count = 3, variant = "basic"): Promise<ClusterData> {
  const data = await ClusterData.open(folder, "erase");
  onTestFinished(data.close);
  data.beginRun(store, count, variant);
  return data;
}

test("other code has its own folder, and so do flags that don't fit the data", async () => {
  const find = (shape: ClusterShape, against?: string) => findDataFolder(store.slug, against, shape);
  await create(find({ count: 3 }));
  await create(find({ variant: "split" }), 5, "split");
  const shapes = [{}, { count: 3, variant: "basic" }, { count: 5 }, { variant: "split" }];
  expect(shapes.map((shape) => basename(find(shape)))).toEqual(["19", "19", "19-5-nodes", "19-split"]);
  const targets = [undefined, "solutions", "a/code", "b/code"];
  expect(new Set(targets.map((against) => find({}, against))).size).toBe(targets.length);
});

test("data that would be misread is refused", async () => {
  const data = await create(join(root, "refused"));
  data.assertFits(store, {});
  expect(() => data.assertFits(store, { count: 5 })).toThrow("a cluster with --nodes=3 --database=basic");
  expect(() => data.assertFits(raftStore, {})).toThrow("belongs to 19-your-database");
  data.save({ format: "1.0" });
  expect(() => data.assertFits(store, {})).toThrow("is in format 1.0");
});

test.skipIf(process.platform === "win32")(
  "data that has no password gets one, which only its owner can read, like its disks",
  async () => {
    const folder = mkdtempSync(join(root, "shared-"));
    writeFileSync(join(folder, "n1.disk"), "", { mode: 0o644 });
    const data = await create(folder);
    const password = data.loadPassword();
    expect(password).toMatch(/^\w{24}$/);
    expect(data.loadPassword()).toBe(password);
    for (const name of ["cluster-password", "n1.disk", "n2.disk"])
      expect(statSync(join(folder, name)).mode & 0o077, name).toBe(0);
    writeFileSync(join(folder, "cluster-password"), "two words");
    expect(() => data.loadPassword()).toThrow("Delete the file to get a new one");
    data.erase(store);
    expect(data.loadPassword()).not.toBe(password);
  },
);

test("disks without a manifest are refused, and erasing them leaves other files alone", async () => {
  const folder = mkdtempSync(join(root, "orphans-"));
  for (const name of ["n1.disk", "notes.txt"]) writeFileSync(join(folder, name), "text");
  const data = await ClusterData.open(folder, "erase");
  onTestFinished(data.close);
  expect(() => data.assertFits(store, {})).toThrow("cluster.json is missing or damaged");
  expect(data.erase(store)).toBe(true);
  expect(readdirSync(folder).filter((name) => name !== "lock")).toEqual(["notes.txt"]);
});

test("a folder with another program's cluster.json is refused", async () => {
  const folder = mkdtempSync(join(root, "foreign-"));
  writeFileSync(join(folder, "cluster.json"), '{ "hosts": [] }');
  await expect(ClusterData.open(folder, "erase")).rejects.toThrow("isn't the workbook's");
});

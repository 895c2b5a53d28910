import { expect, test } from "vitest";
import { isPlausible } from "./reader.ts";
import { hashStub } from "./released-stubs.ts";
import { selectFiles } from "./select-files.ts";

const chapter = "19-your-database";
const catalog = { chapters: [chapter], stubs: { [chapter]: { "log.ts": "" }, "12-raft": { "log.ts": "" } } };
const own = `exercises/${chapter}/log.ts`;

test.each([
  [
    [own, "exercises/12-raft/log.ts"],
    ["log.ts", "12-raft/log.ts"],
  ],
  [
    ["ch19/log.ts", "ch12/log.ts"],
    ["log.ts", "12-raft/log.ts"],
  ],
  [[own, "solutions/12-raft/log.ts"], ["log.ts"]],
  [["exercises/12-raft/log.ts"], []],
])("the work in %j is %j", async (paths, names) => {
  const tree = paths.map((path) => ({
    entry: 0,
    path,
    label: path,
    isRegular: true,
    size: 1,
    read: () => Buffer.from(";"),
  }));
  const { works } = await selectFiles([tree], catalog);
  expect(works.flatMap(({ files }) => Object.keys(files))).toEqual(names);
  expect(works.flatMap(({ edited }) => edited)).toHaveLength(names.length);
});

test("an earlier release's stub isn't work, in a chapter or in its layer", async () => {
  const upload = (path: string) => ({
    entry: 0,
    path,
    label: path,
    isRegular: true,
    size: 1,
    read: () => Buffer.from(";"),
  });
  const tree = [own, "exercises/12-raft/log.ts"].map(upload);
  const select = async (slug: string) => {
    const { works } = await selectFiles([tree], {
      ...catalog,
      releasedStubs: [hashStub(slug, "log.ts", ";")],
    });
    return works.flatMap(({ files }) => Object.keys(files));
  };
  expect(await select("12-raft")).toEqual(["log.ts"]);
  expect(await select(chapter)).not.toContain("log.ts");
});

test("a reader may name no folder but that of a layer", () => {
  const isAccepted = (name: string) =>
    isPlausible(
      { type: "upload", catalog, entries: [{ name: "a.zip", isFolder: false }] },
      { works: [{ chapter, files: { [name]: 0 }, entries: [0] }], blobs: [""], notes: [], hash: "" },
    );
  const names = ["12-raft/a.ts", "12-raft/../a.ts", "../a.ts", "11-paxos/a.ts", "12-raft/protocol.ts"];
  expect(names.filter(isAccepted)).toEqual(["12-raft/a.ts"]);
});

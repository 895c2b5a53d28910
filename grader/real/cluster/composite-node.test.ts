import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { type AnyNode, app, type Context } from "#lib/sim";
import { DiskFile } from "../file-disk.ts";
import { NodeRuntime } from "../node-runtime.ts";
import { nodeOf, Part, type Standing } from "./composite-node.ts";

const shelf = mkdtempSync(join(tmpdir(), "workbook-"));
afterAll(() => rmSync(shelf, { recursive: true }));

test("each part finds its own disk again, and many changes are summed up", async () => {
  const seen: unknown[] = [];
  const part: AnyNode = {
    onStart: ({ disk }) => void seen.push([disk.get("a"), disk.log.first, disk.log.end]),
    onMessage({ disk }: Context<unknown, unknown>) {
      for (let i = 1; i <= 6_000; i++) disk.set("a", i);
      for (let i = 0; i < 4; i++) disk.log.append(i);
      disk.log.dropHead(3);
      disk.sync();
    },
  };
  const standing: Standing = { type: "Standing", text: "serves", rank: 0, isReady: true };
  const disk = new DiskFile(join(shelf, "disk"));
  const machine = new NodeRuntime({
    self: "n1",
    peers: [],
    disk,
    send: () => {},
    onFault: ({ message }) => seen.push(message),
    newLife: async () => () =>
      nodeOf((_, imageOf) => {
        const [one, other] = ["one", "other"].map(
          (name) => new Part(part, { name, self: "n1", peers: [], image: imageOf(name), hear: () => {} }),
        ) as [Part, Part];
        return { parts: [one, other], standing, ask: (ctx, message) => one.receive(ctx, app, message) };
      }),
  });
  await machine.start();
  machine.receive(app, "write");
  for (let life = 0; life < 2; life++) {
    machine.crash();
    await machine.start();
  }
  machine.crash();
  const [empty, full] = [
    [undefined, 0, 0],
    [6_000, 3, 4],
  ];
  expect(seen).toEqual([empty, empty, full, empty, full, empty]);
  const { entries } = disk.open();
  disk.close();
  expect(entries).toHaveLength(1);
});

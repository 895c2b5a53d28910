import { expect, test } from "vitest";
import { loadModules } from "#cluster/stores/test-store.ts";
import { loadInProcess, resolveWorkAttribute } from "#engine/runner/load-in-process.ts";
import { app, NodeHarness } from "#lib/sim";
import { store } from "./index.ts";

/** Returns a node's answer to the question with which `show x` begins, as JSON. */
async function outlineValue(folder: string): Promise<string> {
  const { slug } = store;
  const modules = {
    ...(await loadModules(store)),
    [slug]: await loadInProcess(resolveWorkAttribute(slug, folder)),
  };
  const config = { modules, self: "n1", members: ["n1"], electionMs: 100, isImplemented: () => false };
  const node = new NodeHarness(store.createNode(config), { self: "n1", peers: [] });
  const view = { titles: ["value"], name: "x", isOnlyNode: false };
  return JSON.stringify(node.receive(app, { client: "c1", input: { type: "view", view } }));
}

test("show says why it has no value from a replica that holds its replies, and only then", async () => {
  expect(await outlineValue("grader/suites/04-quorum-store/right/duplicate-read-overtakes")).toContain(
    "show records",
  );
  const usual = await outlineValue("solutions");
  expect(usual).toContain('"title":"value"');
  expect(usual).not.toContain("show records");
});

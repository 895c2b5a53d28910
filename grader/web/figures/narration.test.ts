import { expect, test } from "vitest";
import { compile } from "../../compiler/compile-folder.ts";
import { projectRoot } from "../../course/paths.ts";
import { findOverlay } from "../server/local-api.ts";
import { computeResult, instantiate } from "./compute.ts";
import { narrate } from "./narration.ts";
import type { RecordedRun } from "./worker-protocol.ts";

const slug = "10-two-phase-commit";
const submission = await instantiate(compile(slug, findOverlay(projectRoot, slug, "solutions") ?? []));

async function narrateTransfer(faults: string): Promise<string[]> {
  const input = { replay: `10/transfer:1:${faults}`, untilMs: 900 };
  const run = (await computeResult(submission, { slug, figure: "", name: "run", input })) as RecordedRun;
  const narration = narrate(run, { ...run, getLabel: ({ message }) => (message.yes ? "yes" : undefined) });
  return narration.map(({ text }) => text);
}

test("a step describes what a node receives and does, using the figure's labels", async () => {
  const texts = await narrateTransfer("no-faults");
  expect(texts).toContain(
    "p1 receives “Prepare” from c. p1 writes to its disk, syncs, and sends “yes” to c.",
  );
  expect(texts.join(" ")).toContain("sends “Prepare” to p1 and p2");
  expect(texts).not.toContain("p1 starts.");
});

test("a lost message is narrated after it is sent and before the resulting timeout", async () => {
  expect((await narrateTransfer("drop.p1-to-c.0")).join(" ")).toMatch(
    /sends “yes” to c.*The network loses “yes” on its way from p1 to c\..*A timer fires on c\./,
  );
});

test("a crash interrupts a step, and the narration mentions unsynced writes", async () => {
  expect((await narrateTransfer("crash.p1.1=1")).join(" ")).toMatch(
    /p1 writes to its disk\. p1 crashes before it can sync\..*p1 restarts\./,
  );
  expect((await narrateTransfer("crash.p1.1=2")).join(" ")).toContain(
    "its disk and syncs. p1 crashes, and loses",
  );
});

test("the network isn't blamed for a message to a node that is down", async () => {
  expect(await narrateTransfer("crash.p1.1=4")).toContain("p1 is down, so “Commit” from c is lost.");
});

import { expect, test } from "vitest";
import { RunAnimation } from "#drawing/player/animation.ts";
import { ClusterHarness } from "#lib/harness";
import type { Context } from "#lib/sim";
import { buildRecording, Trace } from "#lib/trace";
import { scene } from "../scene/index.ts";

test("the scene counts only the votes of a transaction's participants", () => {
  const recorder = new Trace();
  const silent = () => ({ onMessage() {} });
  const onStart = (ctx: Context<unknown>) =>
    ctx.send("p1", { type: "Prepare", id: "t", participants: ["p1", "p2"], work: [] });
  const cluster = new ClusterHarness({
    nodes: { c: () => ({ ...silent(), onStart }), p1: silent, p3: silent },
    recorder,
  });
  for (const voter of ["p1", "p3"]) {
    cluster.send(voter, "c", { type: "Vote", id: "t", yes: true });
    cluster.deliver(voter, "c", "Vote");
  }
  const animation = new RunAnimation(buildRecording(recorder, { nodes: ["c", "p1", "p3"] }), scene);
  const face = animation.getFace(animation.getState("c", animation.duration));
  expect(face?.memory?.flat().map(({ text }) => text)).toContain("1 of 2 votes");
});

/* A part's costs are right, its targets resist, and both work for code that isn't ours. */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { listCoreChapters, loadRubric } from "#engine/course/chapters.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { runMeasurement } from "#engine/replay/costs/run-measurement.ts";
import { getFigureId, type MeasuredCosts } from "#engine/report/cost-figures.ts";
import { describeBottleneck, labelStage } from "#engine/report/cost-table.ts";
import { formatCosts } from "#engine/report/cost-text.ts";
import { Grader } from "#engine/runner/grader.ts";
import { ResultCache } from "#engine/runner/result-cache.ts";
import { readStepCode } from "#engine/variants/step-code.ts";
import { buildStepOverlay } from "#engine/variants/step-patches.ts";
import { buildVariantOverlay, listVariants } from "#engine/variants/variants.ts";
import { formatNumber } from "#lib/text";
import { createTestFolder } from "#support/test-folder.ts";

const rubrics = await Promise.all(
  (await listCoreChapters(projectRoot)).map((slug) => loadRubric(projectRoot, slug)),
);
/** Several tests look at the same measurement. */
const cache = new ResultCache(createTestFolder());
let grader: Grader;

beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

async function measure(slug: string, workload: string, overlay: readonly string[]): Promise<MeasuredCosts> {
  const call = { name: "costs", request: { slug, workload } } as const;
  const costs = await runMeasurement(grader, call, { overlay, cache });
  return "problem" in costs ? expect.fail(costs.problem) : costs;
}

const readValues = ({ figures }: MeasuredCosts) =>
  Object.fromEntries(figures.map((figure) => [getFigureId(figure), figure.yours]));
const countReached = ({ targets }: MeasuredCosts) => targets.filter(({ isReached }) => isReached).length;
const isSampled = (_: unknown, i: number) => inject("tier") === "full" || i % 15 === 0;

const tuned = {
  "04-quorum-store": "put",
  "10-two-phase-commit": "transfer",
  "12-raft": "commit",
} as const;

const measureVariant = (slug: keyof typeof tuned, name: string) =>
  measure(slug, tuned[slug], buildVariantOverlay(projectRoot, slug, name));

/** Returns the overlay of a variant of chapter 04 with one more change to its replica. */
function editVariant(name: string, before: string | RegExp, after: string): string[] {
  const overlay = buildVariantOverlay(projectRoot, "04-quorum-store", name);
  const text = readFileSync(join(overlay[0]!, "replica.ts"), "utf8");
  expect(text).toMatch(before);
  const folder = createTestFolder();
  writeFileSync(join(folder, "replica.ts"), text.replace(before, after));
  return [folder, ...overlay];
}

const measureEdited = (...edit: Parameters<typeof editVariant>) =>
  measure("04-quorum-store", "put", editVariant(...edit));

// `busyMs` is what the busiest node spends on one operation, at 0.25 ms for a message and 2 ms for a sync.
test.for([
  { slug: "04-quorum-store", messages: 8, syncs: 4, busyMs: 5 * 0.25 + 2 * 2 },
  { slug: "10-two-phase-commit", messages: 8, syncs: 5, busyMs: 2 * 0.25 + 2 * 2 },
  { slug: "12-raft", messages: 4, syncs: 3, busyMs: 3 * 0.25 + 2 },
] as const)(
  "$slug: our figures agree with the protocol and its bottleneck",
  async ({ slug, messages, syncs, busyMs }) => {
    const costs = await measure(slug, tuned[slug], [solutionPath(projectRoot, slug)]);
    const values = readValues(costs);
    expect(values).toMatchObject({ "alone.messages": messages, "alone.syncs": syncs });
    expect(Math.abs((values["capacity.perSecond"]! * busyMs) / 1000 - 1)).toBeLessThan(0.2);
    expect(costs.figures.map(({ yours }) => yours)).toEqual(costs.figures.map(({ ours }) => ours));
    expect(costs.figures.slice(0, 4).map(({ marked }) => new Set(marked).size)).toEqual([
      messages,
      expect.any(Number),
      2,
      2,
    ]);
    expect(countReached(costs)).toBe(0);
    expect(formatCosts(slug, costs).filter((line) => line.length > 80)).toEqual([]);
    const text = readFileSync(join(projectRoot, "chapters", `${slug}.md`), "utf8");
    for (const { heading, file } of costs.targets)
      expect(text.split(`# ${heading}\n`)[1]?.split("<details>")[0]).toContain(file);
    const { targetHints = {} } = rubrics
      .find(({ chapter }) => chapter === slug)!
      .parts.find(({ workload }) => workload === tuned[slug])!;
    expect(Object.keys(targetHints)).toEqual(["1", "2", "3"]);
    expect(costs.openProblem).toBeUndefined();
  },
);

test.for([
  ["04-quorum-store", "reserved-counters", 1],
  ["04-quorum-store", "shared-syncs", 2],
  ["04-quorum-store", "hedged-reads", 3],
  ["10-two-phase-commit", "held-messages", 1],
  ["10-two-phase-commit", "prepares-never-wait", 2],
  ["10-two-phase-commit", "lazy-commit-record", 3],
  ["12-raft", "sends-before-syncing", 1],
  ["12-raft", "batched-proposals", 2],
  ["12-raft", "commits-before-its-sync", 3],
] as const)("%s/right/%s reaches target %i, and no further", async ([slug, name, count], { skip }) => {
  skip(count < 3 && inject("tier") !== "full");
  expect(countReached(await measureVariant(slug, name))).toBe(count);
});

/** Returns the time that a node spends on each request, by activity, if a message takes 0.25 ms and a sync 2 ms. */
const onPaper = (syncs: number, messages: { [type: string]: number }) => ({
  ...(syncs > 0 && { sync: 2 * syncs }),
  ...Object.fromEntries(Object.entries(messages).map(([type, count]) => [type, 0.25 * count])),
});
const quorumMessages = { Put: 1, ReplicaReadReply: 2, ReplicaWriteAck: 2 };
const commitMessages = { Submit: 1, Vote: 2, Ack: 2 };

// A design that batches fills any spare time with syncs, so the paper gives only its messages.
test.for([
  ["04-quorum-store", undefined, onPaper(2, quorumMessages)],
  ["04-quorum-store", "reserved-counters", onPaper(1, quorumMessages)],
  ["04-quorum-store", "shared-syncs", onPaper(0, quorumMessages)],
  // It gets one reply to a read, or two once it hedges, which it does more and more as its queue grows.
  ["04-quorum-store", "hedged-reads", onPaper(0, { ...quorumMessages, ReplicaReadReply: 1.5 })],
  ["10-two-phase-commit", undefined, onPaper(2, { Prepare: 1, Commit: 1 })],
  ["10-two-phase-commit", "held-messages", onPaper(0, commitMessages)],
  ["10-two-phase-commit", "prepares-never-wait", onPaper(0, commitMessages)],
  ["10-two-phase-commit", "lazy-commit-record", onPaper(0, commitMessages)],
  // Our leader also sends a request after each reply, which adds half as many replies again.
  ["12-raft", undefined, onPaper(1, { Propose: 1, AppendEntriesReply: 3 })],
  ["12-raft", "sends-before-syncing", onPaper(1, { Propose: 1, AppendEntriesReply: 3 })],
  ["12-raft", "batched-proposals", onPaper(0, { Propose: 1 })],
  ["12-raft", "commits-before-its-sync", onPaper(0, { Propose: 1 })],
] as const)(
  "%s %s: the profile agrees with a calculation on paper",
  async ([slug, name, paper], { skip }) => {
    skip(
      name !== undefined &&
        !["shared-syncs", "batched-proposals"].includes(name) &&
        inject("tier") !== "full",
    );
    const costs = await (name
      ? measureVariant(slug, name)
      : measure(slug, tuned[slug], [solutionPath(projectRoot, slug)]));
    const { perSecond, nodes, stages } = costs.profile;
    const { activities } = nodes[0]!;
    for (const [label, ms] of Object.entries(paper)) {
      const found = activities.find(({ kind, name }) => (kind === "sync" ? kind : name) === label)!;
      expect(Math.abs(found.ms / (ms * perSecond) - 1), label).toBeLessThanOrEqual(0.2);
    }
    expect(stages.reduce((sum, { ms }) => sum + ms, 0)).toBe(readValues(costs)["alone.latencyMs"]);
  },
);

test("a lone request's stages name each message, timer and sync that it waits for", async () => {
  const { profile } = await measureVariant("10-two-phase-commit", "held-messages");
  expect(profile.stages.map((stage) => `${labelStage(stage)} ${stage.ms}`).join(", ")).toBe(
    "Submit 0.25, Prepare 1.25, timer at p2 2, sync at p2 2, Vote 1.5, timer at c 2, sync at c 2",
  );
  expect(describeBottleneck(profile)).toContain("waiting for something else");
});

test("a rate that needs more than all of a node's time is no capacity", async () => {
  const costs = await measure("01-first-node", "add", [solutionPath(projectRoot, "01-first-node")]);
  // One second at 450 stays within the limit, although a request takes 2.25 ms.
  expect(costs.curves.yours.find(({ perSecond }) => perSecond === 450)!.latencyMs).toBeLessThan(100);
  expect(readValues(costs)["capacity.perSecond"]).toBe(400);
});

const measureOpen = (slug: keyof typeof tuned, overlay: readonly string[]) =>
  runMeasurement(grader, { name: "openProblem", request: { slug, workload: tuned[slug] } }, { overlay });

test.for([
  ["04-quorum-store", "hedged-reads", "shared-phases"],
  ["12-raft", "commits-before-its-sync", "probing-heartbeats"],
] as const)("%s: the open problem's text has the figures of %s and %s", async ([slug, ...names]) => {
  const [three = 0, best = 0] = await Promise.all(
    names.map(async (name) => {
      const result = await measureOpen(slug, buildVariantOverlay(projectRoot, slug, name));
      return "problem" in result ? expect.fail(result.problem) : result.perSecond;
    }),
  );
  const { openProblem } = await measureVariant(slug, names[1]);
  expect(openProblem?.bestPerSecond).toBe(best);
  expect(three / best).toBeLessThan(2 / 3);
  const text = readFileSync(join(projectRoot, "chapters", `${slug}.md`), "utf8");
  expect(text).toContain(`# ${openProblem?.heading}\n`);
  expect(text).toContain(
    `serves ${formatNumber(three)} a second, and the best that we have written serves ${formatNumber(best)}.`,
  );
});

const sendRow = 'if (row && !ackedBy.has(to)) this.#send(ctx, to, { type: "ReplicaWrite", ...row });';

test.for([200, 30_000])("a write that is postponed by %i ms still counts", async (delayMs) => {
  const costs = await measureEdited(
    "reads-ask-a-quorum",
    "  onTimer(ctx: ReplicaContext, timer: Timer): void {",
    `  onTimer(ctx: ReplicaContext, timer: any): void {
      if (timer.row) return ctx.send("n3", { type: "ReplicaWrite", ...timer.row });
      if (timer.type === "Retry") {
        const row = this.#operations.get(timer.opId)?.row;
        if (row) ctx.setTimer({ row: { ...row, key: "late" } } as never, ${delayMs});
      }`,
  );
  expect(readValues(costs)).toMatchObject({ "alone.messages": 6 + 2, "alone.syncs": 4 + 1 });
});

test.for(["no-op-and-many-heartbeats", "group-commit", "ticks-and-an-outbox"])(
  "the heartbeats of the Raft %s don't count",
  async (name) => {
    expect(readValues(await measureVariant("12-raft", name))).toMatchObject({
      "alone.messages": 4,
      "alone.syncs": 3,
    });
  },
);

test("a sync on a tick counts if it makes the request's row durable", async () => {
  const tick = 'ctx.setTimer({ type: "Sync" } as never, 4);';
  const costs = await measureEdited(
    "shared-syncs",
    /(onStart.*?\{\n)(.*)if \(!this.#held\) ctx.setTimer.*?;(.*)if \(!\("opId" in timer\)\) this.#flush\(ctx\);/s,
    `$1${tick}$2$3if (!("opId" in timer)) { if (!this.#held) ctx.disk.sync(); this.#flush(ctx); ${tick} }`,
  );
  expect(readValues(costs)["alone.syncs"]).toBe(3);
  expect(costs.skippedReplica).toBeUndefined();
});

test("a fast participant reaches no target of 10.4 while it fails 10.2", async () => {
  const slug = "10-two-phase-commit";
  const overlay = buildVariantOverlay(projectRoot, slug, "held-messages");
  const folder = createTestFolder();
  const text = readFileSync(join(overlay[0]!, "participant.ts"), "utf8");
  writeFileSync(join(folder, "participant.ts"), text.replace("action.amount < 0", "action.amount < -1"));
  const costs = await measure(slug, "transfer", [folder, ...overlay]);
  expect(readValues(costs)["capacity.perSecond"]).toBeGreaterThanOrEqual(400);
  expect(countReached(costs)).toBe(0);
  expect(formatCosts(slug, costs).join("\n")).toContain("this code fails 10.2");
});

test("a Raft that announces each commit shows those messages", async () => {
  expect(readValues(await measureVariant("12-raft", "core-and-driver"))["alone.messages"]).toBe(8);
});

const onRequest = "  #onRequest(ctx: ReplicaContext, request: Request): void {";
const fail = 'ctx.send(app, { type: "WriteReply", id: request.id, outcome: "fail", version: null })';

test.for([
  [
    "drops one request in 200",
    "shared-syncs",
    onRequest,
    `${onRequest} if (request.id % 200 === 0) return;`,
    1,
  ],
  [
    "fails requests while it is busy",
    "reserved-counters",
    onRequest,
    `${onRequest} if ([...this.#operations.values()].filter((op) => !op.hasReplied).length > 3) return ${fail};`,
    1,
  ],
  ["never writes to the third replica", "shared-syncs", sendRow, `if (to !== "n3") ${sendRow}`, 0],
  ["never writes to its coordinator", "shared-syncs", sendRow, `if (to !== ctx.self) ${sendRow}`, 0],
  [
    "asks every replica only while it is busy",
    "hedged-reads",
    "as never, 5)",
    "as never, this.#operations.size > 1 ? 0 : 150)",
    2,
  ],
  ["asks a quorum without hedging", "hedged-reads", "as never, 5)", "as never, 150)", 2],
] as const)("a store that %s gains no target", async ([, name, before, after, count]) => {
  expect(countReached(await measureEdited(name, before, after))).toBe(count);
});

test("a store that acknowledges a full batch before its sync gets that run instead of figures", async () => {
  const overlay = editVariant(
    "shared-syncs",
    "if (this.#held) this.#held.push",
    "if (this.#held && this.#held.length < 8) this.#held.push",
  );
  const costs = await runMeasurement(
    grader,
    { name: "costs", request: { slug: "04-quorum-store", workload: "put" } },
    { overlay },
  );
  expect(formatCosts("04-quorum-store", costs).join(" ").replace(/\s+/g, " ")).toMatch(
    /doesn't count.*Lost write.*npm run replay 04\/put-at-\d+:1$/,
  );
});

test.for([
  [
    "leaves a replica out",
    sendRow,
    `if (to !== "n3" || this.#operations.size < 50) ${sendRow}`,
    "sent n3 neither that row",
  ],
  [
    "trusts its own rows",
    "this.#members, this.#config.r)",
    "this.#members, this.#operations.size < 50 ? this.#config.r : 1)",
    "no other replica had responded",
  ],
] as const)(
  "in the open problem, a store that %s when it is busy has no figure",
  async ([, before, after, text]) => {
    const result = await measureOpen("04-quorum-store", editVariant("shared-phases", before, after));
    expect(result).toMatchObject({ problem: expect.stringContaining(text), violation: expect.anything() });
  },
);

function expectPlausible(costs: MeasuredCosts): void {
  const { figures, profile } = costs;
  expect(profile.stages.reduce((sum, { ms }) => sum + ms, 0)).toBeCloseTo(
    readValues(costs)["alone.latencyMs"]!,
  );
  for (const { busyMs } of profile.nodes) expect(busyMs).toBeLessThan(1001);
  for (const { load, measure, yours, ours } of figures) {
    // A design may wait for a retry or a heartbeat, and may not batch where ours does.
    if (load === "alone")
      expect(yours, measure).toBeLessThan(measure === "latencyMs" ? ours + 1000 : 3 * ours + 10);
    expect(Number.isFinite(yours), `${load} ${measure}`).toBe(true);
  }
}

test.for(
  rubrics
    .flatMap((rubric) => rubric.parts.filter(({ workload }) => workload).map((own) => ({ rubric, ...own })))
    .filter(isSampled),
)("$part has figures as soon as its last step is done", async ({ rubric, ...part }) => {
  const slug = rubric.chapter;
  const files = readStepCode(projectRoot, rubric, part.part).at(-1)!.after;
  const overlay = buildStepOverlay(projectRoot, slug, `costs-${part.part}`, files);
  expectPlausible(await measure(slug, part.workload!, overlay));
});

test.for(
  rubrics
    .flatMap(({ chapter: slug, parts }) => {
      const workloads = [...new Set(parts.flatMap(({ workload }) => workload ?? []))];
      const alternatives = listVariants(projectRoot, slug).filter(({ kind }) => kind === "right");
      // The database's take longer than all the others together.
      const isSkipped = workloads.length === 0 || (slug.startsWith("19-") && inject("tier") !== "full");
      return isSkipped ? [] : alternatives.map(({ name }) => ({ slug, name, workloads }));
    })
    .filter(isSampled),
)("$slug/right/$name has plausible figures", async ({ slug, name, workloads }) => {
  for (const workload of workloads) {
    const costs = await measure(slug, workload, buildVariantOverlay(projectRoot, slug, name));
    expectPlausible(costs);
  }
});

test.for([
  ["never replies", "", "a request got no reply"],
  ["throws", 'throw new Error("no");', "01/add-alone:1 failed"],
  ["loops", "for (;;);", "01/add-alone:1 failed"],
])("code that %s gets a sentence instead of figures", async ([, body, text]) => {
  const folder = createTestFolder();
  writeFileSync(join(folder, "server.ts"), `export class Server { onMessage() { ${body} } }`);
  const overlay = [folder, solutionPath(projectRoot, "01-first-node")];
  const costs = await runMeasurement(
    grader,
    { name: "costs", request: { slug: "01-first-node", workload: "add" } },
    { overlay },
  );
  expect(formatCosts("01-first-node", costs).join(" ").replace(/\s+/g, " ")).toMatch(
    new RegExp(`The pass stands.*${text}`),
  );
});

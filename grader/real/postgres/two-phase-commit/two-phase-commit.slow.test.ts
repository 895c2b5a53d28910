import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { compile } from "../../../compiler/compile-folder.ts";
import type { Overlay } from "../../../compiler/overlay.ts";
import { resolveOverlay } from "../../../compiler/resolve-target.ts";
import { readPristineStubs } from "../../../course/chapters.ts";
import { projectRoot } from "../../../course/paths.ts";
import { parseMarkdown } from "../../../docgen/markdown.ts";
import { buildVariantOverlay } from "../../../variants/variants.ts";
import { sceneLines } from "../../suite/report.ts";
import type { SceneResult } from "../../suite/result.ts";
import { play, playAll } from "../../suite/run.ts";
import { removeLeftovers } from "../../suite/temp-folders.ts";
import { whyNoServer } from "../binaries.ts";
import { chooseServers, type Servers, serverNames } from "../servers.ts";
import { TwoPhaseHarness } from "./harness.ts";
import { coordinatorOf } from "./load-coordinator.ts";
import type { RealScenario } from "./scenario.ts";
import { scenes } from "./scenarios.ts";

const chapter = "10-two-phase-commit";
const missing = whyNoServer();

if (missing !== undefined) {
  if (!process.env.CI) console.log(`skipped: ${missing}`);
  test.skipIf(!process.env.CI)(`chapter 10 on a real database (${missing})`, () => {
    throw new Error(missing);
  });
}

const compiled = (layers: Overlay) => compile(chapter, layers);

/** The command in a process of its own. */
class Session {
  readonly child: ChildProcess;
  output = "";

  constructor(...args: string[]) {
    const env = { ...process.env, NO_COLOR: "1" };
    this.child = spawn(process.execPath, ["grader/cli.mjs", "lab", ...args], { cwd: projectRoot, env });
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.on("data", (chunk) => {
        this.output += chunk;
      });
    }
  }

  /** The folder of its servers, when both run. */
  async folder(): Promise<string> {
    await expect.poll(() => this.output, { timeout: 60_000 }).toMatch(/p2\s+on\s+port/);
    const name = readdirSync(tmpdir()).find((entry) => entry.startsWith(`workbook-real-${this.child.pid}-`));
    return join(tmpdir(), name as string);
  }

  async end(): Promise<number | null> {
    if (this.child.exitCode === null && this.child.signalCode === null) await once(this.child, "exit");
    return this.child.exitCode;
  }
}

/** How many processes have this folder in their command. */
function serversIn(folder: string): number {
  const all = spawnSync("ps", ["-eo", "args="], { encoding: "utf8" }).stdout.split("\n");
  return all.filter((line) => line.includes("postgres") && line.includes(folder)).length;
}

describe.skipIf(missing !== undefined)("chapter 10 on a real database", () => {
  let servers: Servers;
  beforeAll(async () => {
    servers = chooseServers(undefined);
    await servers.open();
  });
  afterAll(async () => await servers.close());

  async function playedBy(layers: Overlay, on = servers): Promise<SceneResult[]> {
    const results: SceneResult[] = [];
    const newCoordinator = await coordinatorOf(await compiled(layers));
    for await (const result of playAll(on, newCoordinator)) results.push(result);
    return results;
  }

  test.each([
    ["the solution", resolveOverlay(projectRoot, chapter, "solutions")],
    ["a log with forced and unforced entries", buildVariantOverlay(projectRoot, chapter, "begin-logged")],
    ["one table", buildVariantOverlay(projectRoot, chapter, "one-table-and-batches")],
  ])("all scenes end as they should: %s", async (_name, layers) => {
    const failed = (await playedBy(layers)).filter(({ status }) => status !== "passed");
    expect(failed).toEqual([]);
  });

  test.each([
    ["announced-before-logged", "a decision is on the disk", "rolled back: the decision was not on its disk"],
    ["announced-before-logged", "between two Commits", "have 1540: one server committed what the other"],
    ["told-before-logged", "a decision is on the disk", "the decision was not on its disk (invariant 5)"],
    ["decision-not-synced", "between two Commits", "should have 160"],
    ["id-reused-after-restart", "a decision is on the disk", "as that of the one before the crash"],
    ["forgets-when-announced", "until the last server", "cat on p2 has 100 and should have 160"],
    ["participants-not-logged", "until the last server", "no Commit while 30 questions of p2 were lost"],
    ["abort-answered-while-open", "asks before", "ann on p1 has 100 and should have 40"],
    ["missing-vote-is-yes", "is no yes", "It has voted nothing, and the application is told commit"],
    ["forgets-at-first-ack", "a server that is killed", "cat on p2 has 100 and should have 160"],
  ])("%s fails in: %s", async (name, title, sentence) => {
    const scene = scenes.find((candidate) => candidate.title.includes(title));
    const newCoordinator = await coordinatorOf(
      await compiled(buildVariantOverlay(projectRoot, chapter, name)),
    );
    const rig = new TwoPhaseHarness({ servers, newCoordinator, voteMs: scene?.voteMs });
    const { status, sentence: said, story } = await play(scene as RealScenario, rig);
    expect(said).toContain(sentence);
    expect(status).toBe("failed");
    expect(story.join("\n")).toMatch(/✗|does not exist/);
  });

  test("the chapter shows what the command prints", async () => {
    const text = readFileSync(join(projectRoot, "chapters", `${chapter}.md`), "utf8");
    const { fences } = parseMarkdown(
      text.slice(text.indexOf("## On a real database"), text.indexOf("## In the field")),
    );
    const shown = fences.flatMap((fence) => fence.text.split("\n")).map((line) => line.trim());
    const wrong = buildVariantOverlay(projectRoot, chapter, "announced-before-logged");
    const results = [
      ...(await playedBy(resolveOverlay(projectRoot, chapter, "solutions"))),
      ...(await playedBy(wrong)),
    ];
    const printed = results
      .flatMap((result) => sceneLines(result, true))
      .map((line) =>
        stripVTControlCharacters(line)
          .replace(/ +\(\d+ times\)$/, "")
          .trim(),
      );
    expect(shown.filter((line) => line !== "…" && !printed.includes(line))).toEqual([]);
    expect(shown.length).toBeGreaterThan(15);
  });

  test("what is not written yet is told once", async () => {
    const stubs = join(servers.folder, "stubs");
    mkdirSync(stubs);
    for (const [file, text] of Object.entries(readPristineStubs(projectRoot, chapter)))
      writeFileSync(join(stubs, file), text);
    const results = await playedBy([stubs]);
    expect(results.map(({ status, sentence }) => [status, sentence])).toEqual([
      ["not-started", expect.stringContaining("10.3")],
    ]);
  });

  test("servers that somebody else runs are used, not killed, and left as they were", async () => {
    const others = chooseServers(serverNames.map((name) => servers.urlOf(name)).join(" "));
    expect(await others.open()).toMatch(/WORKBOOK_POSTGRES names$/);
    const results = await playedBy(resolveOverlay(projectRoot, chapter, "solutions"), others);
    const byStatus = (status: string) => results.filter((result) => result.status === status).length;
    expect([byStatus("passed"), byStatus("skipped")]).toEqual([scenes.length - 3, 3]);
    const folder = others.folder;
    await others.close();
    expect(existsSync(folder)).toBe(false);
  });

  test("Ctrl-C stops the servers and removes their files", async () => {
    const session = new Session(chapter, "--against", "solutions");
    const folder = await session.folder();
    expect(serversIn(folder)).toBeGreaterThan(0);
    session.child.kill("SIGINT");
    expect(await session.end()).toBe(130);
    expect([serversIn(folder), existsSync(folder)]).toEqual([0, false]);
  });

  test("a reader who has read enough ends the servers too", async () => {
    const session = new Session(chapter, "--against", "solutions");
    const folder = await session.folder();
    session.child.stdout?.destroy();
    expect(await session.end()).toBe(141);
    await expect.poll(() => serversIn(folder), { timeout: 10_000 }).toBe(0);
    expect(existsSync(folder)).toBe(false);
  });

  test("what a killed run leaves, the next one removes", async () => {
    const session = new Session(chapter, "--against", "solutions");
    const folder = await session.folder();
    session.child.kill("SIGKILL");
    await session.end();
    expect(serversIn(folder)).toBeGreaterThan(0);
    await removeLeftovers();
    expect([serversIn(folder), existsSync(folder)]).toEqual([0, false]);
  });
});

/* Plays the book's experiments, and a beginner's mistakes, at the prompt of real clusters. */

import { once } from "node:events";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { expect, inject, onTestFinished, test } from "vitest";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { Subprocess } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { loopback } from "./peer-links.ts";
import { listStoreChapters } from "./stores/registry.ts";
import { expectTranscript, readExperiment } from "./test-experiment.ts";
import { ClusterProcess, clientsAreServed } from "./test-process.ts";
import { writeRequiredParts } from "./test-submissions.ts";

const isFull = inject("tier") === "full";
const slugs = listStoreChapters().filter(readExperiment);

/** Pastes all of an experiment's commands at once, and returns the output. It runs our required parts, or a variant. */
async function play(slug: string, variant?: string): Promise<string> {
  const folder = createTestFolder();
  await writeRequiredParts(folder, slug, variant);
  const flags = [`--against=${folder}`, "--trust"];
  const { args, commands } = readExperiment(slug)!;
  const child = new Subprocess(process.execPath, ["grader/cli.mjs", "cluster", ...args, ...flags], {
    cwd: projectRoot,
  });
  onTestFinished(() => void child.kill());
  child.getInput()?.end([...commands, "quit", ""].join("\n"));
  await child.ended;
  return child.output;
}

/** Returns the flags that run our solution with one edit. */
function editSolution(slug: string, file: string, from: string | RegExp, to: string): string[] {
  const folder = createTestFolder();
  cpSync(solutionPath(projectRoot, slug), folder, { recursive: true });
  const text = readFileSync(join(folder, file), "utf8");
  expect(text).toMatch(from);
  writeFileSync(join(folder, file), text.replace(from, to));
  return [`--against=${folder}`, "--trust"];
}

test("eight cores have an experiment", () => {
  expect(slugs.map((slug) => slug.slice(0, 2)).join(" ")).toBe("01 03 04 05 10 12 14 19");
});

// The last two take the longest, and cluster.slow.test.ts runs their stores.
test.each(isFull ? slugs : slugs.slice(0, -2))(
  "with only the required parts written, the experiment of %s goes as the book prints it",
  async (slug) => {
    expectTranscript(await play(slug), readExperiment(slug)!);
  },
);

/** For each experiment, a wrong answer that gets the chapter's idea wrong, and what the learner then sees. */
const mistakes: readonly (readonly [slug: string, variant: string, symptom: RegExp])[] = [
  ["01-first-node", "never-synced", /Started n1.\n> sold\nServer: +ok, 0 sold\nIdempotentServer: ok, 2 sold/],
  ["03-leader-follower", "acknowledged-at-once", /set sync cat paid\nn1: acknowledged/],
  ["04-quorum-store", "returns-first-response", /on n3 get x\nn3: x = 1/],
  ["05-partitioning", "evenly-spaced", /n2: moved \d+ keys to n3/],
  [
    "10-two-phase-commit",
    "decision-not-synced",
    /decision\nn1: commit.*learned the outcome of \S+ abort.*A 90, B 110/s,
  ],
  ["12-raft", "never-truncates", /heal\n.*log 2 +t\d+ set x 2/s],
  ["14-distributed-sql", "rolls-back-without-primary", /A +\| +90\n B +\| +100/],
  ["19-your-database", "leader-cached-forever", /timed out waiting for group s1/],
];

test("each experiment has a mistake that it reveals", () => {
  expect(mistakes.map(([slug]) => slug)).toEqual(slugs);
});

test.each(isFull ? mistakes : mistakes.slice(4, 5))(
  "the experiment of %s reveals the wrong answer %s",
  async (slug, variant, symptom) => {
    expect(readExperiment(slug)!.transcript).not.toMatch(symptom);
    expect(await play(slug, variant)).toMatch(symptom);
  },
);

test("an exception is reported with its line, and with what to do", async () => {
  const flags = editSolution("01-first-node", "server.ts", "ctx.disk.sync();", 'throw new Error("oops");');
  const terminal = new ClusterProcess("01", "--nodes=2", ...flags);
  terminal.type("sell 1");
  await terminal.waitForOutput(/n1 crashed: .*oops.*server\.ts:\d+.*\nType quit, fix the code/);
});

test("a store without its optional parts refuses deletes, and is checked only for what it guarantees", async () => {
  const unwritten =
    'import { todo } from "#lib/exercise";\nexport class Replica$1 {\none() { todo("04.4"); } two() { todo("04.7"); }';
  const terminal = new ClusterProcess(
    "04",
    ...editSolution("04-quorum-store", "replica.ts", /export class Replica(.*) \{/, unwritten),
  );
  terminal.type("del x", 'set é "a b"', "load 2");
  await terminal.waitForStatus(clientsAreServed);
  const url = `http://${loopback}:${terminal.port}/é`;
  const headers = { authorization: `Basic ${btoa(`:${terminal.password}`)}` };
  expect((await fetch(url, { method: "DELETE", headers })).status).toBe(501);
  expect(await (await fetch(url, { headers })).text()).toBe("a b");
  terminal.type("quit");
  expect(await terminal.exitCode(), terminal.output).toBe(0);
  expect(terminal.output).toMatch(
    /needs the optional part 04\.4.*Valid: .*Linearizability\swasn't\schecked/s,
  );
});

test("a node whose port was taken says so, its peers send no message there, and the ring's clients wait for it", async () => {
  const terminal = new ClusterProcess("05");
  terminal.type("load 2", "kill n1");
  await terminal.waitForOutput(/Killed n1/);
  const port = terminal.port + 1_000;
  const overheard: string[] = [];
  const squatter = createServer((socket) => {
    let text = "";
    // Echoing the handshake is the best that a program without the secret can do.
    socket.on("data", (bytes) => {
      text += bytes.toString("latin1");
      socket.write(bytes);
    });
    socket.on("error", () => {}).on("close", () => overheard.push(text));
  }).listen(port, loopback);
  await expect.poll(() => overheard.length, { timeout: 120_000 }).toBeGreaterThan(4);
  // That is a challenge and its answer.
  expect(Math.max(...overheard.map((text) => text.length))).toBe(64);
  terminal.type("start n1");
  await terminal.waitForOutput(/n1 can't start, because another program has taken its port/);
  await once(squatter.close(), "close");
  terminal.type("start n1");
  await terminal.waitForOutput(/taken its port.*wrote every key again/s);
  terminal.type("quit");
  expect(await terminal.exitCode(), terminal.output).toBe(0);
});

test.runIf(isFull)(
  "the rest of a transaction that has lost its connection doesn't run on another",
  async () => {
    const terminal = new ClusterProcess("14");
    terminal.type(
      "CREATE TABLE t",
      "(id INT PRIMARY KEY);",
      "BEGIN; INSERT INTO t VALUES (1);",
      "kill all",
      "start all",
    );
    terminal.type("INSERT INTO t VALUES (2);", "COMMIT;", "SELECT * FROM t;", "SELECT 1", "quit");
    expect(await terminal.exitCode(), terminal.output).toBe(0);
    expect(terminal.output).toMatch(/was rolled back.*\(0 rows\).*no semicolon ended it/s);
  },
);

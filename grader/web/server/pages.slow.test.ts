import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { expect, test } from "vitest";

const root = join(import.meta.dirname, "../../..");

test("`npm start` says where the book is, and serves nothing else", async () => {
  const child = spawn("node", ["grader/cli.mjs", "start"], { cwd: root });
  try {
    const said = await new Promise<string>((done) => child.stdout.once("data", (data) => done(String(data))));
    const [, port = ""] =
      /^The book is at http:\/\/127\.0\.0\.1:(\d+) until you press Ctrl\+C\.\n$/.exec(said) ?? [];
    const statusOf = (path: string, headers = {}, body?: string) =>
      new Promise<number | undefined>((done) => {
        const method = body === undefined ? "GET" : "PUT";
        const asked = request({ host: "127.0.0.1", port, path, headers, method }, (answer) => {
          answer.resume();
          done(answer.statusCode);
        });
        asked.end(body);
      });
    expect(await statusOf("/")).toBe(200);
    expect(await statusOf("/01-first-node.html")).toBe(200);
    expect(await statusOf("/", { origin: "https://example.com" })).toBe(403);
    expect(await statusOf("/", { host: "example.com" })).toBe(403);
    const kept = ["package.json", ".git/config", ".gitignore", "solutions/05-partitioning/hash.ts"];
    const answers = [
      "grader/suites/05-partitioning/wrong/1-hash.md",
      "grader/suites/01-first-node/right/changes.md",
      "grader/suites/05-partitioning/equivalent-mutants.md",
      "grader/suites/05-partitioning/properties.ts",
    ];
    for (const path of ["/etc/passwd", ...[...kept, ...answers].map((name) => join(root, name))])
      for (const way of [
        `/@fs${path}`,
        `/@fs${path}?raw`,
        `/@fs${path}?import&raw`,
        `/@fs${path}?url&inline`,
      ])
        expect(await statusOf(way), way).toBe(403);
    for (const name of kept)
      for (const way of [`/${name}`, `/../../${name}`, `/images/..%2f..%2f${name}`, `/%2e%2e/%2e%2e/${name}`])
        expect(await statusOf(way), way).toBeGreaterThanOrEqual(400);
    // The page writes the reader's files, and no other page does. What is written here is what stands there.
    const own = { origin: `http://127.0.0.1:${port}` };
    const stub = readFileSync(join(root, "exercises/05-partitioning/hash.ts"), "utf8");
    expect(await statusOf("/exercises/05-partitioning/hash.ts", own, stub)).toBe(200);
    for (const [path, headers] of [
      ["/exercises/05-partitioning/hash.ts", {}],
      ["/exercises/05-partitioning/hash.ts", { origin: "https://example.com" }],
      ["/exercises/05-partitioning/../../hash.ts", own],
      ["/exercises/05-partitioning/..%2fhash.ts", own],
      ["/exercises/99-nowhere/hash.ts", own],
    ] as const)
      expect(await statusOf(path, headers, stub), path).toBeGreaterThanOrEqual(400);
    expect(await statusOf("/%")).toBeGreaterThanOrEqual(400);
    expect(await statusOf("/99-nowhere.html")).toBe(404);
  } finally {
    child.kill();
  }
});

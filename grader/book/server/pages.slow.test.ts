import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Subprocess } from "#support/subprocess.ts";
import { waitForOutput } from "#support/test-children.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { copyBookCache, copyProject } from "./test-checkout.ts";

test("`npm start` prints the book's address and serves nothing but the book, only to its owner", async () => {
  const root = createTestFolder();
  copyProject(root);
  copyBookCache(root);
  // The copy needs a repository's configuration, or a request for it would fail whatever the server does.
  mkdirSync(join(root, ".git"));
  writeFileSync(join(root, ".git/config"), "[core]\n");
  const child = new Subprocess("node", ["grader/cli.mjs", "start"], { cwd: root });
  try {
    const output = await waitForOutput(child, "\n");
    const [, port = "", key = ""] =
      /^The book is at http:\/\/127\.0\.0\.1:(\d+)\/\?key=(\w+) until you press Ctrl\+C\.\n$/.exec(output) ??
      [];
    const login = await fetch(`http://127.0.0.1:${port}/?key=${key}`, { redirect: "manual" });
    const [cookie = ""] = login.headers.get("set-cookie")!.split(";");
    const getStatus = (path: string, otherHeaders = {}, body?: string) =>
      new Promise<number | undefined>((resolve) => {
        const headers = { cookie, ...otherHeaders };
        const method = body === undefined ? "GET" : "PUT";
        const pending = request({ host: "127.0.0.1", port, path, headers, method }, (response) => {
          response.resume();
          resolve(response.statusCode);
        });
        pending.on("upgrade", (response, socket) => resolve(socket.destroy() && response.statusCode));
        pending.on("error", () => resolve(undefined)).end(body);
      });
    expect(await getStatus("/")).toBe(200);
    expect(await getStatus("/01-first-node.html")).toBe(200);
    expect(await getStatus("/", { origin: "https://example.com" })).toBe(403);
    expect(await getStatus("/", { host: "example.com" })).toBe(403);
    const privateFiles = ["package.json", ".git/config", ".gitignore", "solutions/05-partitioning/hash.ts"];
    const spoilers = [
      "grader/suites/05-partitioning/wrong/1-hash.md",
      "grader/suites/01-first-node/right/changes.md",
      "grader/suites/05-partitioning/equivalent-mutants.md",
    ];
    for (const path of ["/etc/passwd", ...[...privateFiles, ...spoilers].map((name) => join(root, name))])
      for (const url of [
        `/@fs${path}`,
        `/@fs${path}?raw`,
        `/@fs${path}?import&raw`,
        `/@fs${path}?url&inline`,
      ])
        expect(await getStatus(url), url).toBe(404);
    for (const name of privateFiles)
      for (const url of [`/${name}`, `/../../${name}`, `/images/..%2f..%2f${name}`, `/%2e%2e/%2e%2e/${name}`])
        expect(await getStatus(url), url).toBeGreaterThanOrEqual(400);
    // Only the book's own pages may write exercises.
    const own = { origin: `http://127.0.0.1:${port}` };
    const stub = readFileSync(join(root, "exercises/05-partitioning/hash.ts"), "utf8");
    const body = JSON.stringify({ text: stub, expected: stub });
    expect(await getStatus("/exercises/05-partitioning/hash.ts", own, body)).toBe(200);
    for (const [path, headers] of [
      ["/exercises/05-partitioning/hash.ts", {}],
      ["/exercises/05-partitioning/hash.ts", { origin: "https://example.com" }],
      ["/exercises/05-partitioning/../../hash.ts", own],
      ["/exercises/05-partitioning/..%2fhash.ts", own],
      ["/exercises/99-nowhere/hash.ts", own],
    ] as const)
      expect(await getStatus(path, headers, body), path).toBeGreaterThanOrEqual(400);
    const upgrade = {
      connection: "upgrade",
      upgrade: "websocket",
      "sec-websocket-version": "13",
      "sec-websocket-key": btoa("sixteen bytes..."),
      "sec-websocket-protocol": "vite-hmr",
    };
    expect(await getStatus("/", upgrade)).toBe(101);
    for (const stranger of [{ cookie: "" }, { cookie: cookie.slice(0, -1) }]) {
      for (const path of ["/", "/?key=guess", "/progress.json", "/exercises/05-partitioning.json"])
        expect(await getStatus(path, stranger), path).toBe(401);
      expect(await getStatus("/exercises/05-partitioning/hash.ts", { ...own, ...stranger }, body)).toBe(401);
      expect(await getStatus("/", { ...upgrade, ...stranger })).toBeUndefined();
    }
    expect(await getStatus("/%")).toBeGreaterThanOrEqual(400);
    expect(await getStatus("/99-nowhere.html")).toBe(404);
  } finally {
    await child.kill("SIGTERM");
  }
});

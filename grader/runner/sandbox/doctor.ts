import { spawn } from "node:child_process";
import { chmodSync, closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SandboxCommand } from "../worker/sandbox-pool.ts";
import { escapes, type Outside, type Probed } from "./escape-probes.ts";
import { createSandboxCommand } from "./launch.ts";

/** What is known of one promise of the sandbox. `why` is empty if it is kept. */
export interface SandboxCheck {
  readonly guarantee: string;
  readonly failure: string;
}

/** The sandbox's processes must be able to start, so this takes seconds only if something is wrong. */
const patienceMs = 60_000;

/**
 * Tries to get out of a sandbox, in every way that we know. An escape that gives no answer counts as one that succeeded. `launch` is how
 * the probes are started: in a sandbox, unless a test says otherwise.
 */
export async function checkSandbox(launch?: SandboxCommand): Promise<SandboxCheck[]> {
  const folder = mkdtempSync(join(tmpdir(), "workbook-"));
  const servers = [createServer(), createServer()] as const;
  try {
    chmodSync(folder, 0o777);
    const file = join(folder, "secret");
    writeFileSync(file, "secret");
    const socket = `\0workbook-${process.pid}`;
    const port = await listening(servers[0], { host: "127.0.0.1", port: 0 });
    await listening(servers[1], { path: socket });
    const heard = await hear(launch ?? (await createSandboxCommand("probes")), {
      ...{ secret: folder, file, folder, port, socket },
      pid: process.pid,
    });
    return Object.keys(escapes).map((promise) => {
      const probed = heard.probed.find((one) => one.promise === promise);
      const why = probed
        ? probed.succeeded
          ? "the escape succeeded"
          : ""
        : `there is no answer: ${heard.lastWords}`;
      return { guarantee: promise, failure: why };
    });
  } finally {
    for (const server of servers) server.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function listening(
  server: Server,
  where: { host: string; port: number } | { path: string },
): Promise<number> {
  await new Promise<void>((done) => server.listen(where, done));
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

/** Starts the probes with a file of ours left open, as a careless program above us would. */
async function hear(
  launch: SandboxCommand,
  outside: Outside,
): Promise<{ probed: Probed[]; lastWords: string }> {
  const filter = openSync(launch.seccompFilter, "r");
  const careless = 'exec 198<"$0"; exec "$@"';
  const child = spawn("/bin/bash", ["--norc", "-c", careless, outside.file, launch.command, ...launch.args], {
    stdio: ["pipe", "pipe", "pipe", filter],
    env: { SECRET: outside.secret },
    timeout: patienceMs,
    killSignal: "SIGKILL",
  });
  closeSync(filter);
  let [said, complained] = ["", ""];
  child.stdout?.on("data", (chunk) => (said += chunk));
  child.stderr?.on("data", (chunk) => (complained += chunk));
  child.stdin?.on("error", () => {});
  child.stdin?.end(JSON.stringify(outside));
  await new Promise((done) => child.on("close", done).on("error", done));
  const probed = said
    .split("\n")
    .filter((line) => line.endsWith("}"))
    .map((line) => JSON.parse(line) as Probed);
  return { probed, lastWords: complained.trim().slice(0, 300) || "the sandbox ended" };
}

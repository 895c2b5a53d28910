import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { connect, type NetConnectOpts } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { Stream } from "#lib/random";
import { store as raftStore } from "#suites/12-raft/store/index.ts";
import { store as sessionStore } from "#suites/13-replicated-kv/store/index.ts";
import { readOutputSync, runProcessSync, Subprocess } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { loopback } from "../peer-links.ts";
import type { Supervisor } from "../supervisor.ts";
import { startCluster } from "../test-cluster.ts";
import { listKeyValueClients } from "./client-commands.ts";
import { encodeCommand } from "./resp.ts";

const hasRedis = runProcessSync("redis-server", ["--version"]).status === 0;
const clientsFolder = join(projectRoot, "grader/engine/build/optional/redis-clients");

/** Sends commands on one connection, and returns their raw replies. Each is followed by an ECHO that marks its end. */
async function sendCommands(
  address: NetConnectOpts,
  commands: readonly (readonly string[])[],
): Promise<string[]> {
  const socket = connect(address);
  const pipeline = [...commands.flatMap((args) => [args, ["ECHO", "<end>"]]), ["QUIT"]];
  socket.write(pipeline.map(encodeCommand).join(""), "latin1");
  return Buffer.concat(await socket.toArray())
    .toString("latin1")
    .split("$5\r\n<end>\r\n")
    .slice(0, -1);
}

function generateCommands(count: number): string[][] {
  const random = new Stream(1, "redis");
  const pick = (choices: readonly string[]) => choices[random.int(choices.length)]!;
  const key = () => pick(["a", "b", "", "\xff\0", "\xfe\0", "__proto__"]);
  const value = () => pick(["1", "2", "", "false", "null", "\xff\xfe", "a\r\nb"]);
  const option = () =>
    pick(["NX", "xx", "GET", "EX 1000", "PX 0", "EX x", "PX", "bogus", "KEEPTTL"]).split(" ");
  const options = () => Array.from({ length: random.int(3) }, option).flat();
  const templates = [
    () => ["GET", key()],
    () => ["set", key(), value(), ...options()],
    () => ["SET", key(), value(), pick(["NX", "XX"])],
    () => [pick(["SETNX", "GETSET"]), key(), value()],
    () => [pick(["DEL", "GETDEL", "EXISTS"]), key()],
    () => [
      pick(["GET", "SET", "SETEX", "PING", "ECHO", "INCR", "DEL"]),
      ...Array.from({ length: random.int(4) }, key),
    ],
  ];
  return Array.from({ length: count }, () => templates[random.int(templates.length)]!());
}

describe.each([raftStore, sessionStore])("the store of $slug", (store) => {
  let cluster: Supervisor;
  beforeAll(async () => {
    // These tests need a stable leader, even if a busy machine stalls it.
    cluster = await startCluster(store, "solutions", 3_000);
  });
  afterAll(() => cluster.close());
  const getFollowerPort = () => cluster.clientPorts[cluster.ids.find((id) => id !== cluster.leader)!]!;
  /** Identifies itself as a library, so that it works on any node. */
  const send = async (...commands: (readonly string[])[]) =>
    (
      await sendCommands({ host: loopback, port: cluster.clientPorts[cluster.leader!]! }, [
        ["AUTH", cluster.password],
        ["CLIENT", "SETINFO", "lib-name", "test"],
        ...commands,
      ])
    ).slice(2);

  test("answers random commands exactly as Redis does, or refuses them", async ({ skip }) => {
    skip(!hasRedis && !process.env.CI, "install redis-server to run it");
    const commands = generateCommands(600);
    const replies = await send(...commands);
    // Redis gets only the commands that we accepted, so any effect of a refused command would show up as a difference.
    const isRefusal = /^-(CROSSSLOT|ERR (unknown command|expiry|\w+ is not supported))/;
    const accepted = [...commands.keys()].filter((i) => !isRefusal.test(replies[i]!));
    expect(accepted.length).toBeGreaterThan(480);
    // A socket's path has at most 104 bytes on macOS, so it can't be in the test's state folder.
    const path = join(createTestFolder(), "redis.sock");
    const server = new Subprocess("redis-server", ["--port", "0", "--unixsocket", path, "--save", ""], {
      stdio: "ignore",
    });
    try {
      // The socket file appears before Redis listens on it, so wait for a reply.
      await expect.poll(() => sendCommands({ path }, [["PING"]])).toEqual([expect.stringContaining("PONG")]);
      const expected = await sendCommands(
        { path },
        accepted.map((i) => commands[i]!),
      );
      // Redis reports a syntax error ahead of an invalid expiry, so compare only the code of an error.
      const describe = (i: number, reply = "") =>
        `${JSON.stringify(commands[i])} ${reply.replace(/^(-\w+).*/s, "$1")}`;
      expect(accepted.map((i) => describe(i, replies[i]))).toEqual(
        accepted.map((i, n) => describe(i, expected[n])),
      );
    } finally {
      await server.kill();
    }
  });

  test("the printed commands work on a follower, and are refused without their password", ({ skip }) => {
    skip(!hasRedis && !process.env.CI, "install redis-server to run it");
    const [redis = "", curl = ""] = listKeyValueClients(getFollowerPort(), cluster.password);
    const run = (line: string) =>
      runProcessSync("sh", ["-c", line], { env: { PATH: process.env.PATH } }).stdout;
    expect(run(redis.replace(/^\S+/, ""))).toContain("NOAUTH");
    expect(run(redis)).toBe("OK\n");
    expect(run(curl.replace(cluster.password, ""))).toContain("wrong or missing password");
    expect(run(curl)).toBe("7");
  });

  test("exactly one of several clients acquires a lock, and exactly one releases it", async () => {
    const race = async (...args: string[]) =>
      (await Promise.all([1, 2, 3, 4].map(() => send(args)))).flat().sort();
    expect(await race("SET", "lock", "me", "NX")).toEqual(["$-1\r\n", "$-1\r\n", "$-1\r\n", "+OK\r\n"]);
    expect(await race("DEL", "lock")).toEqual([":0\r\n", ":0\r\n", ":0\r\n", ":1\r\n"]);
  });

  test.runIf(store === sessionStore)("a key expires", async () => {
    expect(await send(["SET", "brief", "1", "PX", "50"])).toEqual(["+OK\r\n"]);
    await expect.poll(() => send(["GET", "brief"]), { timeout: 60_000 }).toEqual(["$-1\r\n"]);
  });

  test("ioredis and node-redis work on a follower with default options, and a transaction has no effect", ({
    skip,
  }) => {
    skip(
      !existsSync(join(clientsFolder, "node_modules")) && !process.env.CI,
      `run npm ci in ${clientsFolder} to run it`,
    );
    const resolve = (name: string) =>
      JSON.stringify(createRequire(join(clientsFolder, "package.json")).resolve(name));
    const [url] = /redis:\S+/.exec(listKeyValueClients(getFollowerPort(), cluster.password).join("\n"))!;
    const script = `(async () => {
      const io = new (require(${resolve("ioredis")}))("${url}");
      const node = await require(${resolve("redis")}).createClient({ url: "${url}" }).connect();
      await io.set("bytes", Buffer.from([255, 254]));
      const multi = await io.multi().set("inside", 1).exec().catch(() => "rejected");
      const results = [(await io.getBuffer("bytes")).toString("hex"), multi, await node.get("inside")];
      results.push(await node.set("once", "1", { condition: "NX" }), await io.set("once", "2", "NX"), await io.quit());
      await node.close();
      console.log(JSON.stringify(results));
    })()`;
    const output = readOutputSync(process.execPath, ["-e", script], { timeoutMs: 120_000 });
    expect(JSON.parse(output)).toEqual(["fffe", "rejected", null, "OK", null, "OK"]);
  });
});

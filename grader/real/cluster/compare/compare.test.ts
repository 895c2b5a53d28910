import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, expect, test } from "vitest";
import { type KvInput, kv, type Verdict } from "#lib/check";
import type { Json } from "#lib/sim";
import { listen } from "../api/listener.ts";
import { HttpConnection, ownDialect } from "../workload/http-client.ts";
import type { Trial } from "./failover-trial.ts";
import { scenesOf } from "./scenarios.ts";
import { tableOf } from "./table.ts";

const lost: Verdict = { ok: false, witness: { text: "c1 read x = null", operations: [1] } };

function trialWith(title: string, last: Verdict): Trial {
  const times = { perSecond: 83.4, killed: "n2", leaderMs: 830, writeMs: 914, allBackMs: 4_600 };
  return {
    title,
    clientCount: 5,
    ...times,
    answeredCount: 233,
    verdicts: [{ ok: true }, { ok: true }, last],
    rows: [],
  };
}

test("what was lost is told in the scene in which it was lost", () => {
  const results = scenesOf(trialWith("chapter 13", lost), trialWith("etcd 3", { ok: true }));
  expect(results.map(({ status }) => status)).toEqual(["passed", "passed", "failed"]);
  expect(results[1]?.sentence).toBe(
    "n2 was killed. Another node led after 0.83 s, and a client could write after 0.91 s. etcd 3 took 0.83 s and 0.91 s.",
  );
  expect(results[2]?.sentence).toBe("No linearizable store gives these answers: c1 read x = null.");
});

test("two stores stand in a table side by side", () => {
  const lines = tableOf([trialWith("chapter 12", { ok: true }), trialWith("etcd 3", lost)]);
  expect(new Set(lines.map((line) => line.length)).size).toBe(1);
  expect(lines.at(-1)).toMatch(/linearizable +wrong$/);
});

test("a client follows to the node that leads, and stays there", async () => {
  const values = new Map<string, Json>();
  let [asked, sentAway] = [0, 0];
  const leader = await listen(0, "keys", () => async (wish) => {
    const { key } = wish as KvInput;
    const { state, output = null } = kv.step(values.get(key) ?? null, wish as KvInput);
    values.set(key, state);
    asked++;
    return { output };
  });
  const { port } = leader.address() as AddressInfo;
  const follower = await listen(0, "keys", () => async () => {
    sentAway++;
    return { port };
  });
  const gone = createServer();
  afterAll(() => [leader, follower].map((server) => server.close()));
  const line = new HttpConnection(ownDialect, [(follower.address() as AddressInfo).port]);
  expect(await line.ask({ type: "put", key: "a/b", value: "7" })).toEqual({});
  expect(await line.ask({ type: "get", key: "a/b" })).toEqual({ answer: "7" });
  expect(await line.ask({ type: "get", key: "c" })).toEqual({ answer: null });
  expect([asked, sentAway]).toEqual([3, 1]);
  await new Promise<void>((done) => gone.listen(0, "127.0.0.1", done));
  const free = (gone.address() as AddressInfo).port;
  await new Promise((done) => gone.close(done));
  expect(await new HttpConnection(ownDialect, [free]).ask({ type: "get", key: "c" })).toBe("refused");
});

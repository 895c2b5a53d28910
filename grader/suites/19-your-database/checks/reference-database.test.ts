/* Checks what the text says about our own database, where the suites don't require it of a learner's. */
import { expect, test } from "vitest";
import { loadInProcess, resolveWorkAttribute } from "#engine/runner/load-in-process.ts";
import { type AnyApplication, Simulation } from "#lib/sim";
import type { DatabaseConfig, DatabaseReply, DatabaseRequest, Exercise } from "#protocol/19-your-database";

const { Database } = (await loadInProcess(resolveWorkAttribute("19-your-database", "solutions"))) as Exercise;

/** Starts a database in which s2, on n2, owns account B and the other keys from `boundary` on. The client is at n4. */
function startBank(boundary: string) {
  const config: DatabaseConfig = {
    nodes: ["n1", "n2", "n3", "n4"],
    groups: { s1: ["n1"], s2: ["n2"], tso: ["n3"] },
    shards: [
      ["", "s1"],
      [boundary, "s2"],
    ],
    oracle: "tso",
    raft: { electionMinMs: 150, electionMaxMs: 300, heartbeatMs: 50, maxEntries: 20, preVote: false },
    retryMs: 100,
    lockTtlMs: 600,
    snapshotEntries: 12,
  };
  const requests: DatabaseRequest[] = [];
  const replies: DatabaseReply[] = [];
  const client: AnyApplication = {
    onTimer: (ctx) => ctx.send("n4", requests.shift()),
    onMessage(ctx, _from, reply) {
      if (ctx.self === "n4") replies.push(reply as DatabaseReply);
    },
  };
  const sim = new Simulation({
    seed: 1,
    throwsOnFailure: false,
    nodes: Object.fromEntries(config.nodes.map((id) => [id, () => new Database(config)])),
    applications: Object.fromEntries(config.nodes.map((id) => [id, client])),
  });
  /** Returns the reply, if there is one within a simulated second. */
  const ask = (request: DatabaseRequest) => {
    requests.push(request);
    sim.wakeApplication("n4", "send");
    sim.runUntil(sim.now + 1_000);
    expect(sim.failure).toBeUndefined();
    return replies.shift();
  };
  const sql = `CREATE TABLE accounts (id TEXT PRIMARY KEY, balance DECIMAL);
    INSERT INTO accounts (id, balance) VALUES ('B', 50)`;
  expect(ask({ type: "Execute", requestId: "create", sql })?.type).toBe("Executed");
  return { sim, ask };
}

test("an abandoned lock expires although the reader's wall clock steps back", () => {
  const key = "accounts/B";
  const { sim, ask } = startBank(key);
  const { ts } = ask({ type: "GetTimestamp", requestId: "ts" }) as { ts: number };
  const command = { type: "Prewrite", key, primary: key, startTs: ts, priorityTs: ts, row: {} } as const;
  expect(ask({ type: "Call", requestId: "lock", command })).toMatchObject({ reply: { type: "Prewritten" } });
  sim.at(sim.now + 200, () => sim.clock("n4").jump(sim.now, -60_000));
  const sql = "SELECT * FROM accounts WHERE id = 'B'";
  expect(ask({ type: "Execute", requestId: "read", sql })).toMatchObject({ results: [[{ balance: 50 }]] });
});

test.each([
  { boundary: "accounts/B", served: [] },
  { boundary: "$m", served: ["mia", "zoe"] },
])("without the range below $boundary, the sessions that work are $served", ({ boundary, served }) => {
  const { sim, ask } = startBank(boundary);
  sim.crash("n1");
  const sql = "UPDATE accounts SET balance = balance + 1 WHERE id = 'B'";
  expect(ask({ type: "Execute", requestId: "deposit", sql })?.type).toBe("Executed");
  const isServed = (client: string) => ask({ type: "Transact", client, seq: 1, sql }) !== undefined;
  expect(["ann", "mia", "zoe"].filter(isServed)).toEqual(served);
});

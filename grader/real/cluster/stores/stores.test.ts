import { expect, inject, test } from "vitest";
import { run, type Scenario } from "#lib/nemesis";
import { shardOf } from "#protocol/05-partitioning";
import type { Exercise } from "#protocol/14-distributed-sql";
import { loadInProcess, resolveWorkAttribute } from "../../../runner/load-in-process.ts";
import { wholeMove } from "../operator.ts";
import { move } from "./migration-store.ts";
import { storeOf, stores } from "./registry.ts";
import { bankScenario, keysScenario, moveScenario } from "./scenarios.ts";
import type { Store, Works } from "./store.ts";
import { Preview } from "./transaction-preview.ts";

const seedCount = inject("thorough") ? 400 : 25;

async function worksOf({ needs }: Store): Promise<Works> {
  const works = Object.keys(needs).map(
    async (slug) =>
      [slug, Object.assign({ shardOf }, await loadInProcess(resolveWorkAttribute(slug)))] as const,
  );
  return Object.fromEntries(await Promise.all(works));
}

function scenarioOf(store: Store): Scenario<Works> {
  if (store === move) return moveScenario(wholeMove);
  return store.speaks === "SQL" ? bankScenario(store) : keysScenario(store, () => true);
}

test.each(stores.filter((store) => store.speaks === "keys" && store !== move))(
  "the node that a process runs for $slug keeps what it has acknowledged, whatever goes wrong",
  async (store) => {
    const works = await worksOf(store);
    // What is only better to have must be possible to leave out. Without 04.7, reads may go back in time.
    const scenarios = [() => true, (part: string) => part === "04.7"].map((has) => keysScenario(store, has));
    let completed = 0;
    for (let seed = 1; seed <= seedCount; seed++) {
      const result = run(scenarios[seed % 2]!, works, { seed });
      expect(result.failure, `seed ${seed}`).toBeUndefined();
      completed += result.completed;
    }
    expect(completed).toBeGreaterThan(3 * seedCount);
  },
);

test("the whole database loses no cent, whatever goes wrong", async () => {
  const store = storeOf("14-distributed-sql");
  const works = await worksOf(store);
  const bankSeeds = inject("thorough") ? 200 : 4;
  for (let seed = 1; seed <= bankSeeds; seed++) {
    const { failure, completed } = run(bankScenario(store), works, { seed });
    expect(failure, `seed ${seed}`).toBeUndefined();
    expect(completed).toBeGreaterThan(20);
  }
});

test("clients see one store while the gateways move, whatever goes wrong", async () => {
  const works = await worksOf(move);
  const andBack = ["enter bridge", "fill", "enter new", "enter bridge", "enter old"] as const;
  for (let seed = 1; seed <= (inject("thorough") ? 40 : 4); seed++) {
    const { failure, completed } = run(moveScenario(seed % 4 === 0 ? andBack : wholeMove), works, { seed });
    expect(failure, `seed ${seed}`).toBeUndefined();
    expect(completed).toBeGreaterThan(20);
  }
});

test.each(stores.filter(({ needs }) => Object.keys(needs).length > 1))(
  "the store of $slug is as right with given parts in place of the other chapters",
  async (store) => {
    const works = { [store.slug]: await loadInProcess(resolveWorkAttribute(store.slug)) };
    const results = [1, 2, 3].map((seed) => run(scenarioOf(store), works, { seed }));
    expect(results.flatMap(({ failure }) => failure ?? [])).toEqual([]);
    expect(results.reduce((sum, { completed }) => sum + completed, 0)).toBeGreaterThan(3 * results.length);
  },
);

test("a transaction that ends with ROLLBACK is told what it would find and change", async () => {
  const exercise = (await loadInProcess(resolveWorkAttribute("14-distributed-sql"))) as Exercise;
  const insert = "INSERT INTO accounts (id, balance) VALUES ('A', 1), ('B', 2)";
  const raise = "UPDATE accounts SET balance = balance + 5 WHERE id = 'B'";
  const sum = "SELECT SUM(balance) FROM accounts";
  const preview = new Preview(`${insert};${raise};CREATE TABLE t (id TEXT);SELECT * FROM t;${sum};ROLLBACK`);
  expect(preview.sql).toBe("SELECT * FROM accounts;SELECT * FROM t");
  const found = [[{ id: "A", balance: 10 }], []];
  expect(preview.results(exercise, found)).toEqual([0, 1, 1, 1, [], 17]);
});

test.each([
  ["04-quorum-store", "never-synced"],
  ["12-raft", "heartbeat-truncates"],
  ["13-replicated-kv", "answers-when-proposed"],
  ["14-distributed-sql", "lock-removed-unasked"],
  ["18-from-one-node-to-many", "a-new-life-uses-old-ids"],
])("the store of %s is found wrong if it has a mistake: %s", async (slug, name) => {
  const store = storeOf(slug);
  const works = {
    ...(await worksOf(store)),
    [slug]: await loadInProcess(resolveWorkAttribute(slug, `grader/suites/${slug}/wrong/${name}`)),
  };
  const scenario = scenarioOf(store);
  let seed = 1;
  while (!run(scenario, works, { seed }).failure) expect(++seed).toBeLessThan(20);
});

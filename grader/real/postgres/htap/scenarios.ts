import type { Query } from "#lib/query";
import type { Exercise } from "#protocol/15-htap";
import { ScenarioFailure, type ScenarioResult } from "../../lab/result.ts";
import type { ActivityListener } from "../../node-runtime.ts";
import type { LabServers } from "../servers.ts";
import { HtapHarness } from "./harness.ts";

interface LabScenario {
  /** What should be so. */
  readonly title: string;
  /** Gives a sentence about what was found; throws `Broken` if that is not what should be. */
  run(harness: HtapHarness, servers: LabServers): Promise<string>;
}

const from = "accounts";
const queries: readonly Query[] = [
  {
    from,
    columns: ["city"],
    aggregates: [{ take: "sum", of: "balance", as: "total" }],
    orderBy: [{ column: "city" }],
  },
  { from, columns: [], aggregates: [{ take: "count", of: null, as: "n" }] },
  {
    from,
    columns: ["id", "balance"],
    where: [{ column: "balance", is: ">=", to: 20 }],
    orderBy: [{ column: "balance", descending: true }, { column: "id" }],
    limit: 5,
  },
];

/** Transfers, and after every few of them a question. */
async function runWorkload(harness: HtapHarness, rounds: number, beforeRound?: () => void): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    beforeRound?.();
    for (let i = 0; i < 5; i++) await harness.transfer();
    await harness.query(queries[round % queries.length]!, round % 5 === 4 ? "rows" : "columns");
  }
}

export const htapScenarios: readonly LabScenario[] = [
  {
    title: "right after a commit, the columns answer like PostgreSQL",
    async run(harness) {
      await runWorkload(harness, 40);
      return "PostgreSQL was given 200 transactions. After every five of them came a question, and each of the 40 answers was PostgreSQL's own.";
    },
  },
  {
    title: "a column store that crashes loses nothing",
    async run(harness) {
      let effectCount = 0;
      await runWorkload(harness, 40, () => {
        effectCount = (effectCount % 17) + 1;
        harness.effectsUntilCrash = effectCount;
      });
      if (harness.crashCount < 10) throw new Error(`col has crashed only ${harness.crashCount} times.`);
      return "In another 200 transactions, col crashed again and again, at any moment. PostgreSQL had already forgotten what col had confirmed, and all 40 answers were right.";
    },
  },
  {
    title: "a change that comes again is made once",
    async run(harness, servers) {
      await runWorkload(harness, 5);
      await servers.controller?.kill("db");
      harness.events.add("db ✗ is killed");
      await servers.controller?.start("db");
      await harness.connect();
      harness.events.add(`db has recovered, and sends ${harness.redeliveredCount} entries again`);
      if (harness.redeliveredCount === 0) throw new Error("PostgreSQL has sent no entry again.");
      await runWorkload(harness, 5);
      return "PostgreSQL was killed. After its restart, it sent entries again that col had confirmed before, and the next answers were still right.";
    },
  },
];

/** Plays the scenes one after another. What is not written yet is told once. */
export async function* runHtapLab(
  servers: LabServers,
  exercise: Exercise,
  onActivity: ActivityListener = () => {},
  scenarios = htapScenarios,
): AsyncGenerator<ScenarioResult> {
  for (const { title, run } of scenarios) {
    const harness = new HtapHarness({ servers, submission: exercise, onActivity });
    const result = (status: ScenarioResult["status"], message: string, timedOut = false): ScenarioResult => {
      return { title, status, message, timedOut, events: harness.events.lines };
    };
    try {
      await harness.open();
      yield result("passed", await run(harness, servers));
    } catch (error) {
      if (!(error instanceof ScenarioFailure)) throw error;
      yield result(error.kind === "todo" ? "not-started" : "failed", error.message, error.kind === "timeout");
      if (error.kind === "todo") return;
    } finally {
      await harness.close();
    }
  }
}

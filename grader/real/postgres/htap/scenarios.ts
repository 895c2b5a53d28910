import type { Query } from "#lib/query";
import type { Exercise } from "#protocol/15-htap";
import type { Doing } from "../../node-runtime.ts";
import { Broken, type SceneResult } from "../../suite/result.ts";
import type { Servers } from "../servers.ts";
import { CoordinatorHost } from "../two-phase-commit/coordinator-host.ts";

interface Scene {
  /** What should be so. */
  readonly title: string;
  /** Gives a sentence about what was found; throws `Broken` if that is not what should be. */
  play(office: CoordinatorHost, servers: Servers): Promise<string>;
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
async function work(office: CoordinatorHost, rounds: number, before?: () => void): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    before?.();
    for (let i = 0; i < 5; i++) await office.transfer();
    await office.query(queries[round % queries.length]!, round % 5 === 4 ? "rows" : "columns");
  }
}

export const columnScenes: readonly Scene[] = [
  {
    title: "right after a commit, the columns answer like PostgreSQL",
    async play(office) {
      await work(office, 40);
      return "PostgreSQL was given 200 transactions. After every five of them came a question, and each of the 40 answers was PostgreSQL's own.";
    },
  },
  {
    title: "a column store that crashes loses nothing",
    async play(office) {
      let effectCount = 0;
      await work(office, 40, () => {
        effectCount = (effectCount % 17) + 1;
        office.effectsLeft = effectCount;
      });
      if (office.crashCount < 10) throw new Error(`col has crashed only ${office.crashCount} times.`);
      return "In another 200 transactions, col crashed again and again, at any moment. PostgreSQL had already forgotten what col had confirmed, and all 40 answers were right.";
    },
  },
  {
    title: "a change that comes again is made once",
    async play(office, servers) {
      await work(office, 5);
      await servers.killer?.kill("db");
      office.story.add("db ✗ is killed");
      await servers.killer?.start("db");
      await office.connect();
      office.story.add(`db has recovered, and sends ${office.repeatedCount} entries again`);
      if (office.repeatedCount === 0) throw new Error("PostgreSQL has sent no entry again.");
      await work(office, 5);
      return "PostgreSQL was killed. After its restart, it sent entries again that col had confirmed before, and the next answers were still right.";
    },
  },
];

/** Plays the scenes one after another. What is not written yet is told once. */
export async function* playColumns(
  servers: Servers,
  exercise: Exercise,
  doing: Doing = () => {},
  scenes = columnScenes,
): AsyncGenerator<SceneResult> {
  for (const { title, play } of scenes) {
    const office = new CoordinatorHost({ servers, work: exercise, doing });
    const result = (status: SceneResult["status"], sentence: string, isLate = false): SceneResult => {
      return { title, status, sentence, isLate, story: office.story.lines };
    };
    try {
      await office.open();
      yield result("passed", await play(office, servers));
    } catch (error) {
      if (!(error instanceof Broken)) throw error;
      yield result(error.kind === "todo" ? "not-started" : "failed", error.message, error.kind === "late");
      if (error.kind === "todo") return;
    } finally {
      await office.close();
    }
  }
}

/* Orders and shards the test files by the times in durations.tsv. A time that is out of date only makes a run less even. */
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** A row of durations.tsv: a test file's path, and its seconds in `.ci/run` and in the full run. */
export interface FileDuration {
  readonly file: string;
  readonly ci: number;
  readonly full: number;
}

/** Reads the times of the slow test files. */
export function readDurations(): FileDuration[] {
  const [, ...rows] = readFileSync(join(import.meta.dirname, "durations.tsv"), "utf8")
    .trim()
    .split("\n");
  return rows.map((row) => {
    const [full, ci, file = ""] = row.split("\t");
    return { file, ci: Number(ci), full: Number(full) };
  });
}

/** Reads the test files that `.ci/run --since` has selected, if it has, each with a pattern for the titles of its tests. */
export function readSelection(): Map<string, string> | undefined {
  const path = process.env.WORKBOOK_SELECTION;
  if (!path) return undefined;
  const rows = readFileSync(path, "utf8").matchAll(/^(.+\.test\.ts)\t(.*)/gm);
  return new Map(rows.map(([, file = "", titles = ""]) => [file, titles]));
}

/** Splits items into `count` groups of similar cost, by giving the costliest that is left to the lightest group (Graham, 1969). */
export function splitEvenly<Item>(
  items: readonly Item[],
  count: number,
  getCost: (item: Item) => number,
): Item[][] {
  const groups = Array.from({ length: count }, () => ({ cost: 0, items: [] as Item[] }));
  for (const item of items.toSorted((a, b) => getCost(b) - getCost(a))) {
    const lightest = groups.reduce((best, group) => (group.cost < best.cost ? group : best));
    lightest.items.push(item);
    lightest.cost += getCost(item);
  }
  return groups.map((group) => group.items);
}

const unlistedSeconds = 2;

/** Starts the slowest files first, so that no worker idles at the end, and gives each shard about the same work. */
export class SlowestFirstSequencer extends BaseSequencer {
  readonly #durations = readDurations();

  #getSeconds({ moduleId }: TestSpecification): number {
    const row = this.#durations.find(({ file }) => moduleId.endsWith(`/${file}`));
    return row?.[this.ctx.config.provide?.tier === "full" ? "full" : "ci"] ?? unlistedSeconds;
  }

  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // This is the only hook that can give each file its own pattern.
    const selection = readSelection();
    for (const file of files) {
      const titles = selection?.get(relative(this.ctx.config.root, file.moduleId));
      if (titles) file.testNamePattern = new RegExp(titles);
    }
    return (await super.sort(files)).sort((a, b) => this.#getSeconds(b) - this.#getSeconds(a));
  }

  override async shard(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { index = 1, count = 1 } = this.ctx.config.shard ?? {};
    // Each machine must arrive at the same split, in whatever order it found the files.
    const sorted = files.toSorted((a, b) => (a.moduleId < b.moduleId ? -1 : 1));
    return splitEvenly(sorted, count, (file) => this.#getSeconds(file))[index - 1] ?? [];
  }
}

import { Keeper, type KeeperOptions } from "../supervisor.ts";
import { HttpLine, ownDialect } from "../workload/http-client.ts";
import type { Line } from "../workload/generator.ts";
import type { Contender } from "./failover-trial.ts";

/** The learner's store. */
export class Own implements Contender {
  readonly title: string;
  /** Why the learner's code can't go on, if it can't. */
  broken: string | undefined;
  readonly #keeper: Keeper;

  constructor(options: Omit<KeeperOptions, "hear">) {
    this.title = `chapter ${options.slug.slice(0, 2)}`;
    this.#keeper = new Keeper({
      ...options,
      hear: (news) => {
        if (news.news === "broken" || news.news === "not started") this.broken ??= `${news.id}: ${news.text}`;
      },
    });
  }

  get ids(): readonly string[] {
    return this.#keeper.ids;
  }

  async open(): Promise<void> {
    await this.#keeper.open();
  }

  newLine(): Line {
    return new HttpLine(ownDialect, Object.values(this.#keeper.doors));
  }

  async leader(): Promise<string | undefined> {
    return this.#keeper.leader;
  }

  start(id: string): void {
    this.#keeper.start(id);
  }

  async kill(id: string): Promise<void> {
    await this.#keeper.kill(id);
  }

  async close(): Promise<void> {
    await this.#keeper.close();
  }
}

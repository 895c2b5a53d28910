import { type KeeperOptions, Supervisor } from "../supervisor.ts";
import type { Connection } from "../workload/generator.ts";
import { HttpConnection, ownDialect } from "../workload/http-client.ts";
import type { StoreUnderTest } from "./failover-trial.ts";

/** The learner's store. */
export class LearnerStore implements StoreUnderTest {
  readonly title: string;
  /** Why the learner's code can't go on, if it can't. */
  broken: string | undefined;
  readonly #keeper: Supervisor;

  constructor(options: Omit<KeeperOptions, "hear">) {
    this.title = `chapter ${options.slug.slice(0, 2)}`;
    this.#keeper = new Supervisor({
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

  newLine(): Connection {
    return new HttpConnection(ownDialect, Object.values(this.#keeper.doors));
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

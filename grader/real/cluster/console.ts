import { setTimeout as pause } from "node:timers/promises";
import { pluralize } from "#lib/trace";
import { UsageError } from "../../course/chapters.ts";
import { type ConsoleCommand, helpLines, parseConsoleCommand, stepLines } from "./console-commands.ts";
import { Operator, repeatMs } from "./operator.ts";
import { homesOf, move } from "./stores/migration-store.ts";
import { storeOf } from "./stores/registry.ts";
import type { Store } from "./stores/store.ts";
import { type KeeperOptions, Supervisor, type SupervisorEvent } from "./supervisor.ts";
import { Load } from "./workload/generator.ts";
import { workloadFor } from "./workload/workloads.ts";

const startMs = 30_000;
const lastAnswersMs = 3_000;
/** What changes nothing for the nodes. */
const idle: ReadonlySet<ConsoleCommand["deed"]> = new Set(["load", "wait", "status", "help", "quit"]);

/** A cluster, its clients, and what is done to them, line by line. */
export class Session {
  readonly keeper: Supervisor;
  load: Load | undefined;
  /** Why the learner's code can't go on, if it can't. */
  broken: string | undefined;
  /** What a client has found wrong before anyone has looked at all answers. */
  wrong: string | undefined;
  readonly #store: Store;
  /** Only a move has one. */
  readonly #operator: Operator | undefined;
  readonly #canClose: boolean;
  #repeating: NodeJS.Timeout | undefined;
  readonly #print: (line: string) => void;
  /** The leader that was killed or paused last, until a node leads again. */
  #lost: { readonly id: string; readonly ms: number } | undefined;
  /** The last line that has changed something. */
  #done: { readonly line: string; readonly ms: number } | undefined;
  /** What is wrong on the network, as a person would write it. */
  readonly #troubles = new Set<string>();
  #wake = () => {};

  constructor(options: Omit<KeeperOptions, "hear">, print: (line: string) => void) {
    this.#print = print;
    this.#store = storeOf(options.slug);
    this.keeper = new Supervisor({ ...options, hear: (news) => this.#hear(news) });
    if (this.#store === move) this.#operator = new Operator(homesOf("new", this.keeper.ids));
    this.#canClose = options.written.includes("18.6");
  }

  /** When all nodes are up, and one leads if the store has leaders. If none ever does, a person may want to see why. */
  async open(): Promise<void> {
    await this.keeper.open();
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      this.#print(`After ${startMs / 1_000} s, no node leads: write status to see them all.`);
      this.#wake();
    }, startMs);
    while (this.broken === undefined && !this.#isReady() && !isLate) {
      await new Promise<void>((done) => {
        this.#wake = done;
      });
    }
    clearTimeout(timer);
  }

  /** Does what a line says. False ends the session. */
  async obey(line: string): Promise<boolean> {
    try {
      const deed = parseConsoleCommand(line, this.keeper.ids, this.keeper.leader);
      if (deed && !idle.has(deed.deed)) this.#done = { line: line.trim(), ms: performance.now() };
      if (deed) await this.#do(deed);
      return deed?.deed !== "quit";
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      this.#print(error.message);
      return true;
    }
  }

  /** Ends all. Clients get some time for their last answers, but a database without a majority never gives them. */
  async close(): Promise<void> {
    clearInterval(this.#repeating);
    const ended = this.load?.end();
    if (ended) await Promise.race([ended, pause(lastAnswersMs, undefined, { ref: false })]);
    await this.keeper.close();
    await ended;
    if (this.#operator?.underWay) this.#print(`The move isn't finished: ${this.#operator.status}`);
  }

  /** A line for each node, for the clients and the operator if there are any, and for what is wrong on the network. */
  status(): string[] {
    const nodes = [...this.keeper.seen].map(([id, { state, standing, counts }]) => {
      const place = this.#store.speaks === "nothing" ? id : `${id}  port ${this.keeper.doors[id]}`;
      if (state !== "up" || !counts || !standing) return `${place}  ${state}`;
      const { syncs, messages, processorMs } = counts;
      const seconds = (processorMs / 1_000).toFixed(1);
      const told = `${pluralize(syncs, "sync")}, ${pluralize(messages, "message")}, ${seconds} s busy`;
      return `${place}  ${standing.text.padEnd(18)}  ${told}`;
    });
    const { clientCount = 0 } = this.load ?? {};
    return [
      ...nodes,
      ...(clientCount === 0
        ? []
        : [
            `${pluralize(clientCount, "client")}, ${pluralize(this.load!.answersSince(performance.now() - 1_000), "answer")} in the last second`,
          ]),
      ...(this.#operator ? [this.#operator.status] : []),
      ...(this.#troubles.size === 0 ? [] : [`Until you write mend: ${[...this.#troubles].join(", ")}`]),
    ];
  }

  async #do(deed: ConsoleCommand): Promise<void> {
    const { keeper } = this;
    switch (deed.deed) {
      case "kill":
      case "pause":
        return await this.#stop(deed.deed, deed.nodes);
      case "start":
      case "go":
        for (const id of deed.nodes) keeper[deed.deed](id);
        return;
      case "cut": {
        const [one = [], other = []] = deed.groups;
        const isPair = one.length === 1 && other.length === 1;
        this.#troubles.add(isPair ? `cut ${one} ${other}` : `split ${one.join(" ")} | ${other.join(" ")}`);
        keeper.trouble(one, other, { isCut: true });
        return keeper.trouble(other, one, { isCut: true });
      }
      case "slow":
      case "lose": {
        const amount = `${deed.amount}${deed.deed === "lose" ? "%" : ""}`;
        this.#troubles.add(`${deed.deed} ${deed.nodes.join(" ")} ${amount}`);
        const trouble = deed.deed === "slow" ? { lateMs: deed.amount } : { lost: deed.amount / 100 };
        keeper.trouble(deed.nodes, keeper.ids, trouble);
        return keeper.trouble(keeper.ids, deed.nodes, trouble);
      }
      case "mend":
        this.#troubles.clear();
        return keeper.mend();
      case "load":
        return await this.#grow(deed.amount);
      case "step":
        return this.#plan(deed.words);
      case "wait":
        await pause(deed.amount * 1_000);
        return;
      case "status":
        return this.status().forEach(this.#print);
      case "help":
        return [...(this.#operator ? stepLines : []), ...helpLines].forEach(this.#print);
    }
  }

  async #stop(how: "kill" | "pause", ids: readonly string[]): Promise<void> {
    const { keeper } = this;
    const ms = performance.now();
    if (keeper.leader !== undefined && ids.includes(keeper.leader)) this.#lost = { id: keeper.leader, ms };
    this.load?.whenAllAreWritten(() =>
      this.#print(`Clients write all keys again, ${since(ms)} after the loss of ${ids.join(", ")}`),
    );
    await Promise.all(ids.map((id) => keeper[how](id)));
  }

  /** The prompt doesn't wait for the step, because the step may wait for a node that a person has to start. */
  #plan(words: string): void {
    const operator = this.#operator;
    if (!operator) throw new UsageError(`"${words}" is for the gateways of chapter 18: npm run cluster 18.`);
    if (words.startsWith("close") && !this.#canClose)
      throw new UsageError("To close the old store, write 18.6 first: see `npm run grade 18`.");
    operator.plan(words);
    this.#repeating ??= setInterval(() => {
      for (const id of operator.gateways) {
        const instruction = operator.instructionFor(id);
        if (instruction) this.keeper.instruct(id, instruction);
      }
    }, repeatMs);
  }

  async #grow(count: number): Promise<void> {
    if (!this.load) {
      const onWrong = (why: string) => {
        if (this.wrong === undefined) this.#print(why);
        this.wrong ??= why;
      };
      this.load = new Load(await workloadFor(this.#store, this.keeper.doors, onWrong));
    }
    if (count > 0) this.load.grow(count);
    else await this.load.end();
  }

  #isReady(): boolean {
    const all = [...this.keeper.seen.values()];
    return all.every(({ state, standing }) => state === "up" && standing?.isReady === true);
  }

  #hear(news: SupervisorEvent): void {
    this.#wake();
    const { id } = news;
    if (news.news === "up") return;
    if (news.news === "confirmed") {
      const step = this.#operator?.hear(id, news.confirmation);
      if (step) this.#print(`"${step}" is confirmed`);
      return;
    }
    if (news.news === "broken" || news.news === "not started") {
      this.broken ??= news.text;
      return this.#print(`${id} breaks down: ${news.text}`);
    }
    if (news.news === "printed") return this.#print(`${id} prints: ${news.text}`);
    // Nodes without clients watch each other, so what is told is when they notice.
    const { line, ms } = this.#done ?? {};
    if (this.#store.speaks === "nothing" && ms !== undefined)
      return this.#print(`${id} ${news.text}, ${since(ms)} after "${line}"`);
    if (!news.text.startsWith("leads")) return;
    const lost = this.#lost;
    this.#lost = undefined;
    this.#print(`${id} ${news.text}${lost ? `, ${since(lost.ms)} after the loss of ${lost.id}` : ""}`);
  }
}

function since(ms: number): string {
  return `${((performance.now() - ms) / 1_000).toFixed(2)} s`;
}

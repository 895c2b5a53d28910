import { setTimeout as pause } from "node:timers/promises";
import { pluralize } from "#lib/trace";
import { UsageError } from "../../course/chapters.ts";
import { type ConsoleCommand, helpLines, parseConsoleCommand, stepHelpLines } from "./console-commands.ts";
import { MigrationOperator, resendIntervalMs } from "./operator.ts";
import { migrationStore, placeStore } from "./stores/migration-store.ts";
import { getStore } from "./stores/registry.ts";
import type { StoreDefinition } from "./stores/store.ts";
import { Supervisor, type SupervisorEvent, type SupervisorOptions } from "./supervisor.ts";
import { LoadGenerator } from "./workload/generator.ts";
import { createWorkload } from "./workload/workloads.ts";

const startupTimeoutMs = 30_000;
const drainTimeoutMs = 3_000;
/** What changes nothing for the nodes. */
const passiveCommands: ReadonlySet<ConsoleCommand["type"]> = new Set([
  "load",
  "wait",
  "status",
  "help",
  "quit",
]);

/** A cluster, its clients, and what is done to them, line by line. */
export class ClusterConsole {
  readonly supervisor: Supervisor;
  load: LoadGenerator | undefined;
  /** Why the learner's code can't go on, if it can't. */
  fatalError: string | undefined;
  /** What a client has found wrong before anyone has looked at all answers. */
  violation: string | undefined;
  readonly #store: StoreDefinition;
  /** Only a move has one. */
  readonly #operator: MigrationOperator | undefined;
  readonly #canClose: boolean;
  #retryTimer: NodeJS.Timeout | undefined;
  readonly #print: (line: string) => void;
  /** The leader that was killed or paused last, until a node leads again. */
  #lostLeader: { readonly id: string; readonly ms: number } | undefined;
  /** The last line that has changed something. */
  #lastAction: { readonly line: string; readonly ms: number } | undefined;
  /** What is wrong on the network, as a person would write it. */
  readonly #activeFaults = new Set<string>();
  #wake = () => {};

  constructor(options: Omit<SupervisorOptions, "onEvent">, print: (line: string) => void) {
    this.#print = print;
    this.#store = getStore(options.slug);
    this.supervisor = new Supervisor({ ...options, onEvent: (event) => this.#onEvent(event) });
    if (this.#store === migrationStore)
      this.#operator = new MigrationOperator(placeStore("new", this.supervisor.ids));
    this.#canClose = options.implemented.includes("18.6");
  }

  /** When all nodes are up, and one leads if the store has leaders. If none ever does, a person may want to see why. */
  async open(): Promise<void> {
    await this.supervisor.open();
    let timedOut = false;
    const timer = setTimeout(() => {
      timedOut = true;
      this.#print(`After ${startupTimeoutMs / 1_000} s, no node leads: write status to see them all.`);
      this.#wake();
    }, startupTimeoutMs);
    while (this.fatalError === undefined && !this.#isReady() && !timedOut) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    clearTimeout(timer);
  }

  /** Does what a line says. False ends the session. */
  async execute(line: string): Promise<boolean> {
    try {
      const command = parseConsoleCommand(line, this.supervisor.ids, this.supervisor.leader);
      if (command && !passiveCommands.has(command.type))
        this.#lastAction = { line: line.trim(), ms: performance.now() };
      if (command) await this.#dispatch(command);
      return command?.type !== "quit";
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      this.#print(error.message);
      return true;
    }
  }

  /** Ends all. Clients get some time for their last answers, but a database without a majority never gives them. */
  async close(): Promise<void> {
    clearInterval(this.#retryTimer);
    const drained = this.load?.stop();
    if (drained) await Promise.race([drained, pause(drainTimeoutMs, undefined, { ref: false })]);
    await this.supervisor.close();
    await drained;
    if (this.#operator?.currentStep) this.#print(`The move isn't finished: ${this.#operator.status}`);
  }

  /** A line for each node, for the clients and the operator if there are any, and for what is wrong on the network. */
  formatStatus(): string[] {
    const nodes = [...this.supervisor.nodes].map(([id, { state, status, metrics }]) => {
      const label = this.#store.language === "none" ? id : `${id}  port ${this.supervisor.clientPorts[id]}`;
      if (state !== "up" || !metrics || !status) return `${label}  ${state}`;
      const { syncs, messages, cpuMs } = metrics;
      const seconds = (cpuMs / 1_000).toFixed(1);
      const usage = `${pluralize(syncs, "sync")}, ${pluralize(messages, "message")}, ${seconds} s busy`;
      return `${label}  ${status.text.padEnd(18)}  ${usage}`;
    });
    const { clientCount = 0 } = this.load ?? {};
    return [
      ...nodes,
      ...(clientCount === 0
        ? []
        : [
            `${pluralize(clientCount, "client")}, ${pluralize(this.load!.countResponsesSince(performance.now() - 1_000), "answer")} in the last second`,
          ]),
      ...(this.#operator ? [this.#operator.status] : []),
      ...(this.#activeFaults.size === 0
        ? []
        : [`Until you write mend: ${[...this.#activeFaults].join(", ")}`]),
    ];
  }

  async #dispatch(command: ConsoleCommand): Promise<void> {
    const { supervisor } = this;
    switch (command.type) {
      case "kill":
      case "pause":
        return await this.#stop(command.type, command.nodes);
      case "start":
      case "resume":
        for (const id of command.nodes) supervisor[command.type](id);
        return;
      case "cut": {
        const [one = [], other = []] = command.groups;
        const isPair = one.length === 1 && other.length === 1;
        this.#activeFaults.add(
          isPair ? `cut ${one} ${other}` : `split ${one.join(" ")} | ${other.join(" ")}`,
        );
        supervisor.injectLinkFault(one, other, { isCut: true });
        return supervisor.injectLinkFault(other, one, { isCut: true });
      }
      case "slow":
      case "drop": {
        const amount = `${command.amount}${command.type === "drop" ? "%" : ""}`;
        this.#activeFaults.add(`${command.type} ${command.nodes.join(" ")} ${amount}`);
        const fault =
          command.type === "slow" ? { delayMs: command.amount } : { lossRate: command.amount / 100 };
        supervisor.injectLinkFault(command.nodes, supervisor.ids, fault);
        return supervisor.injectLinkFault(supervisor.ids, command.nodes, fault);
      }
      case "heal":
        this.#activeFaults.clear();
        return supervisor.heal();
      case "load":
        return await this.#setClientCount(command.amount);
      case "step":
        return this.#scheduleStep(command.step);
      case "wait":
        await pause(command.amount * 1_000);
        return;
      case "status":
        return this.formatStatus().forEach(this.#print);
      case "help":
        return [...(this.#operator ? stepHelpLines : []), ...helpLines].forEach(this.#print);
    }
  }

  async #stop(action: "kill" | "pause", ids: readonly string[]): Promise<void> {
    const { supervisor } = this;
    const ms = performance.now();
    if (supervisor.leader !== undefined && ids.includes(supervisor.leader))
      this.#lostLeader = { id: supervisor.leader, ms };
    this.load?.onceAllKeysWritten(() =>
      this.#print(`Clients write all keys again, ${formatElapsed(ms)} after the loss of ${ids.join(", ")}`),
    );
    await Promise.all(ids.map((id) => supervisor[action](id)));
  }

  /** The prompt doesn't wait for the step, because the step may wait for a node that a person has to start. */
  #scheduleStep(step: string): void {
    const operator = this.#operator;
    if (!operator) throw new UsageError(`"${step}" is for the gateways of chapter 18: npm run cluster 18.`);
    if (step.startsWith("close") && !this.#canClose)
      throw new UsageError("To close the old store, write 18.6 first: see `npm run grade 18`.");
    operator.schedule(step);
    this.#retryTimer ??= setInterval(() => {
      for (const id of operator.gateways) {
        const instruction = operator.pendingInstruction(id);
        if (instruction) this.supervisor.instruct(id, instruction);
      }
    }, resendIntervalMs);
  }

  async #setClientCount(count: number): Promise<void> {
    if (!this.load) {
      const onViolation = (reason: string) => {
        if (this.violation === undefined) this.#print(reason);
        this.violation ??= reason;
      };
      this.load = new LoadGenerator(
        await createWorkload(this.#store, this.supervisor.clientPorts, onViolation),
      );
    }
    if (count > 0) this.load.setClientCount(count);
    else await this.load.stop();
  }

  #isReady(): boolean {
    const processes = [...this.supervisor.nodes.values()];
    return processes.every(({ state, status }) => state === "up" && status?.isReady === true);
  }

  #onEvent(event: SupervisorEvent): void {
    this.#wake();
    const { id } = event;
    if (event.type === "up") return;
    if (event.type === "confirmed") {
      const step = this.#operator?.confirm(id, event.confirmation);
      if (step) this.#print(`"${step}" is confirmed`);
      return;
    }
    if (event.type === "crashed" || event.type === "not started") {
      this.fatalError ??= event.text;
      return this.#print(`${id} breaks down: ${event.text}`);
    }
    if (event.type === "printed") return this.#print(`${id} prints: ${event.text}`);
    // Nodes without clients watch each other, so what is told is when they notice.
    const { line, ms } = this.#lastAction ?? {};
    if (this.#store.language === "none" && ms !== undefined)
      return this.#print(`${id} ${event.text}, ${formatElapsed(ms)} after "${line}"`);
    if (!event.text.startsWith("leads")) return;
    const lost = this.#lostLeader;
    this.#lostLeader = undefined;
    this.#print(
      `${id} ${event.text}${lost ? `, ${formatElapsed(lost.ms)} after the loss of ${lost.id}` : ""}`,
    );
  }
}

function formatElapsed(ms: number): string {
  return `${((performance.now() - ms) / 1_000).toFixed(2)} s`;
}

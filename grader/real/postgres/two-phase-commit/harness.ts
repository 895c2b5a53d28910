import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { app, type Effect, type NodeId } from "#lib/sim";
import type { Action, CoordinatorMessage, ParticipantMessage, Told } from "#protocol/10-two-phase-commit";
import { FileDisk } from "../../file-disk.ts";
import { EventLog } from "../../lab/event-log.ts";
import type { CoordinatorLoader } from "../../lab/load-submission.ts";
import { ScenarioFailure } from "../../lab/result.ts";
import { type ActivityListener, NodeRuntime } from "../../node-runtime.ts";
import { type LabServers, type ParticipantName, participantNames } from "../servers.ts";
import { accounts, BankDatabase } from "./bank.ts";
import { PostgresParticipant } from "./participant.ts";

/** Long beside what a server takes, even on a disk that others keep busy: only what never comes meets it. */
const defaultVoteMs = 30_000;
const longTimeoutMs = 40_000;
/** What never came once is not waited for as long again. */
const shortTimeoutMs = 10_000;
const retryMs = 100;

type Message = CoordinatorMessage | ParticipantMessage;

/** One transfer between two accounts. */
export interface BankTransfer {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

export interface TwoPhaseHarnessOptions {
  readonly servers: LabServers;
  readonly loadCoordinator: CoordinatorLoader;
  /** Hears what the coordinator is called for. */
  readonly onActivity?: ActivityListener | undefined;
  readonly useLongTimeout?: boolean;
  /** How long the coordinator waits for votes. */
  readonly voteMs?: number | undefined;
}

/** A coordinator c, two participants on two servers, and the messages between them. What goes wrong, a scene decides. */
export class TwoPhaseHarness {
  readonly events = new EventLog();
  readonly coordinator: NodeRuntime;
  readonly participants: { readonly [name in ParticipantName]: PostgresParticipant };
  readonly banks: { readonly [name in ParticipantName]: BankDatabase };
  readonly servers: LabServers;
  readonly outcomes: Told[] = [];
  /** Called before a message is delivered: what it does, happens first; true loses the message. */
  intercept: (from: NodeId, to: NodeId, message: Message) => Promise<boolean> = async () => false;
  /** Says where the coordinator crashes. */
  crashesBefore: (effect: Effect) => boolean = () => false;
  readonly disk: FileDisk;
  readonly #links = new Map<string, Promise<void>>();
  #fault: Error | undefined;
  #isClosed = false;
  /** Servers that a scene has killed and not started again. */
  readonly #down = new Set<ParticipantName>();
  readonly #timeoutMs: number;

  constructor({
    servers,
    loadCoordinator,
    onActivity = () => {},
    useLongTimeout = true,
    voteMs = defaultVoteMs,
  }: TwoPhaseHarnessOptions) {
    this.servers = servers;
    this.#timeoutMs = useLongTimeout ? longTimeoutMs : shortTimeoutMs;
    this.disk = new FileDisk(join(mkdtempSync(join(servers.folder, "c-")), "disk"));
    this.coordinator = new NodeRuntime({
      self: "c",
      peers: participantNames,
      loadNode: () => loadCoordinator({ voteMs, retryMs }),
      disk: this.disk,
      send: (to, message) => this.#send("c", to, message as Message),
      crashesBefore: (effect) => this.crashesBefore(effect),
      onCrash: () => this.#isClosed || this.events.add("c ✗ is killed"),
      onActivity,
      onFault: ({ message, error }) => {
        this.#fault = ScenarioFailure.fromThrown(
          error instanceof Error ? error : { name: "AssertionFailure", message },
        );
      },
    });
    const openBank = (name: ParticipantName) => new BankDatabase(name, servers.getUrl(name));
    this.banks = { p1: openBank("p1"), p2: openBank("p2") };
    this.participants = { p1: this.#participant("p1"), p2: this.#participant("p2") };
  }

  async open(): Promise<void> {
    for (const name of participantNames) await this.banks[name].reset();
    for (const name of participantNames) await this.participants[name].start();
    await this.startCoordinator();
  }

  async startCoordinator(): Promise<void> {
    this.events.add("c starts");
    this.crashesBefore = () => false;
    await this.coordinator.start();
  }

  /** The application asks for a transfer. */
  submit(request: string, { from, to, amount: sum }: BankTransfer): void {
    const actions: { [server: NodeId]: Action[] } = {};
    for (const [account, amount] of [
      [from, -sum],
      [to, sum],
    ] as const) {
      const server = locateAccount(account);
      actions[server] = [...(actions[server] ?? []), { op: "add", account, amount, ref: request }];
    }
    this.events.add(`app → c   Submit ${sum} from ${from} to ${to}`);
    this.coordinator.receive(app, { type: "Submit", request, submission: actions });
  }

  /** When the application has been told how a request ended. */
  async waitForOutcome(request: string): Promise<Told> {
    return await this.waitUntil(`the application is told how ${request} ended`, () =>
      this.outcomes.find((outcome) => outcome.request === request),
    );
  }

  /** When no transaction is prepared on either server any more. */
  async waitUntilSettled(): Promise<void> {
    await this.waitUntil("nothing is prepared on either server any more", async () => {
      const found = await Promise.all(participantNames.map((name) => this.banks[name].prepared()));
      return found.flat().length === 0;
    });
  }

  /** All balances of both servers. */
  async balances(): Promise<{ [account: string]: number }> {
    const [first, second] = await Promise.all(participantNames.map((name) => this.banks[name].balances()));
    return { ...first, ...second };
  }

  /** When the probe finds something; `what` says in a sentence what should come. */
  async waitUntil<T>(
    description: string,
    probe: () => T | undefined | false | Promise<T | undefined | false>,
  ): Promise<T> {
    const deadline = performance.now() + this.#timeoutMs;
    for (;;) {
      this.assertNoFault();
      const found = await probe();
      if (found !== undefined && found !== false) return found;
      if (performance.now() > deadline) break;
      await this.events.waitForEvent();
    }
    for (const name of participantNames) {
      const statements = await this.banks[name]
        .listActivity()
        .catch((error: Error) => [`cannot be asked: ${error.message}`]);
      for (const statement of statements) this.events.add(`${name} now: ${statement}`);
    }
    throw new ScenarioFailure(
      `After ${this.#timeoutMs / 1000} s it has not come to this: ${description}.`,
      "timeout",
    );
  }

  assertNoFault(): void {
    if (this.#fault) throw this.#fault;
  }

  async killServer(name: ParticipantName): Promise<void> {
    this.events.add(`${name} ✗ its server is killed`);
    this.#down.add(name);
    await this.banks[name].close();
    await this.servers.controller?.kill(name);
    await this.participants[name].crash();
  }

  /** The server recovers. Its participant does not know of it yet: `participants[name].start()`. */
  async startServer(name: ParticipantName): Promise<void> {
    await this.servers.controller?.start(name);
    this.#down.delete(name);
    this.events.add(`${name} its server has recovered`);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.coordinator.crash();
    await Promise.all(this.#links.values());
    // A scene that broke off may have left a server down, and the next one needs both.
    for (const name of this.#down) await this.servers.controller?.start(name);
    for (const name of participantNames) {
      await this.participants[name].crash();
      await this.banks[name].clear().catch(() => {});
      await this.banks[name].close();
    }
  }

  #participant(self: ParticipantName): PostgresParticipant {
    return new PostgresParticipant({
      self,
      coordinator: "c",
      url: this.servers.getUrl(self),
      retryMs,
      send: (message) => this.#send(self, "c", message as Message),
      log: (line) => this.events.add(`${self} ${line}`),
    });
  }

  /** Messages of one link arrive in order, and each waits for what a scene does before it. */
  #send(from: NodeId, to: NodeId, message: Message): void {
    const link = `${from} → ${to}`;
    const previous = this.#links.get(link) ?? Promise.resolve();
    const line = this.events.add(`${link.padEnd(8)}  ${summarize(message)}`);
    const delivery = previous.then(async () => {
      if (this.#isClosed) return;
      const isLost = (await this.intercept(from, to, message)) || !this.#isUp(to);
      if (!isLost) this.#deliver(from, to, message);
      this.events.settle(line, isLost);
    });
    const recordError = (error: unknown) => {
      this.#fault ??= error as Error;
    };
    this.#links.set(link, delivery.catch(recordError));
  }

  #isUp(id: NodeId): boolean {
    if (id === "p1" || id === "p2") return this.participants[id].isUp;
    return id === app || this.coordinator.isUp;
  }

  #deliver(from: NodeId, to: NodeId, message: Message): void {
    if (to === app) this.outcomes.push(message as Told);
    else if (to === "c") this.coordinator.receive(from, message);
    else this.participants[to as ParticipantName].receive(message as ParticipantMessage);
  }
}

/** Which server keeps an account. */
export function locateAccount(account: string): ParticipantName {
  return accounts.p1.includes(account) ? "p1" : "p2";
}

function summarize(message: Message): string {
  switch (message.type) {
    case "Submit":
      return message.type;
    case "Vote":
      return `Vote ${message.yes ? "yes" : "no"} ${message.id}`;
    case "Told":
    case "Decided":
      return `${message.type} ${message.outcome} ${message.id}`;
    default:
      return `${message.type} ${message.id}`;
  }
}

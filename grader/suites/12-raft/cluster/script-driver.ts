import { type Scenario, scenario } from "#lib/nemesis";
import { app, type NodeId, type SimEvent, type Simulation } from "#lib/sim";
import type { AppendEntries, Exercise, RaftMessage } from "#protocol/12-raft";
import { type ClusterPlan, progress, RaftCluster } from "./raft-cluster.ts";
import type { ServerMirror } from "./server-mirror.ts";
import type { Change, Store } from "./store.ts";

/** A condition that a story waits for, in words and as a function, which runs after every event. */
export type Step = readonly [clause: string, holds: () => boolean];
/** A story yields each condition that it waits for, and goes on when the condition holds. */
export type Story<Result = void> = Generator<Step, Result, void>;

/** A server whose clock runs so much faster reaches its election timeout first. */
const favoured = 4;

/** Tells one story: it places each fault right after the event that the story needs. */
export class Stage {
  readonly cluster: RaftCluster;
  /** The condition that the story waits for now. */
  waitsFor: Step | undefined;
  /** Whether the story loses this message. */
  loses: ((from: NodeId, to: NodeId, message: RaftMessage) => boolean) | undefined;
  /** If set, the RequestVote messages of all other servers are lost. */
  #candidate: NodeId | undefined;
  readonly #cuts = new Set<string>();
  #sim: Simulation | undefined;
  #event: SimEvent | undefined;
  #asked = 0;
  #isTelling = false;
  #story: Story | undefined;
  readonly #tell: (stage: Stage) => Story;

  constructor(cluster: RaftCluster, tell: (stage: Stage) => Story) {
    this.cluster = cluster;
    this.#tell = tell;
  }

  get sim(): Simulation {
    return this.#sim as Simulation;
  }

  /** The event that has just happened. */
  get event(): SimEvent {
    return this.#event as SimEvent;
  }

  get isOver(): boolean {
    return this.#story !== undefined && this.waitsFor === undefined;
  }

  /** Called after every event. */
  onEvent(sim: Simulation, event: SimEvent): void {
    // A crash that the story itself causes also ends up here.
    if (this.#isTelling) return;
    this.#isTelling = true;
    this.#sim = sim;
    this.#event = event;
    if (!this.#story) {
      this.#story = this.#tell(this);
      this.waitsFor = this.#story.next().value ?? undefined;
    }
    while (this.waitsFor && !sim.failure && this.waitsFor[1]()) {
      this.waitsFor = this.#story.next().value ?? undefined;
    }
    this.#isTelling = false;
  }

  isLost(from: NodeId, to: NodeId, message: RaftMessage): boolean {
    if (this.#candidate !== undefined && message.type === "RequestVote" && from !== this.#candidate)
      return true;
    return this.loses?.(from, to, message) ?? false;
  }

  mirror(id: NodeId): ServerMirror {
    return this.cluster.watch.servers.get(id) as ServerMirror;
  }

  store(id: NodeId): Store {
    return this.cluster.store(id);
  }

  /** Fails the run unless this holds. */
  claim(holds: boolean, name: string, text: string): void {
    if (!holds) this.sim.reportViolation(name, text);
  }

  /** All servers except these. */
  but(...some: readonly NodeId[]): NodeId[] {
    return this.cluster.ids.filter((id) => !some.includes(id));
  }

  /** The server that leads the latest term among these. */
  leader(among: readonly NodeId[] = this.cluster.ids): NodeId | undefined {
    const terms = among.map((id) => this.mirror(id).term);
    return among.find((id) => this.mirror(id).leads === Math.max(...terms));
  }

  /** Waits until one of these servers leads, and the others have heard of its term. */
  *elected(among: readonly NodeId[] = this.cluster.ids): Story<NodeId> {
    const isDone = () => {
      const leader = this.leader(among);
      return leader !== undefined && among.every((id) => this.mirror(id).term === this.mirror(leader).leads);
    };
    yield [`one of ${among.join(", ")} leads, and the others follow it`, isDone];
    return this.leader(among) as NodeId;
  }

  /** Lets this server win the next election among these. If `isLasting`, no other server can win one until the next call. */
  *elect(id: NodeId, among: readonly NodeId[], isLasting = false): Story {
    this.#candidate = id;
    this.sim.clock(id).drift(this.sim.now, favoured);
    yield [`${id} is elected by ${among.join(", ")}`, () => this.leader([id, ...among]) === id];
    this.sim.clock(id).correct(this.sim.now);
    if (!isLasting) this.#candidate = undefined;
  }

  /** Waits for a while. */
  *pass(ms: number): Story {
    const untilMs = this.sim.now + ms;
    yield [`${ms} ms pass`, () => this.sim.now >= untilMs];
  }

  /** Lets the application of a server propose so many new commands. Gives the commands. */
  ask(id: NodeId, count = 1): string[] {
    const commands = Array.from({ length: count }, () => `put x ${id}.${this.#asked++}`);
    this.store(id).wishes.push(...commands);
    return commands;
  }

  read(id: NodeId): string {
    const command = `get x ${id}.${this.#asked++}`;
    this.store(id).wishes.push(command);
    return command;
  }

  change(id: NodeId, change: Change): void {
    this.store(id).wishes.push(change);
  }

  /** Waits until these servers have applied the commands. */
  *applied(commands: readonly string[], at: readonly NodeId[]): Story {
    yield [appliedClause(commands, at), () => this.#haveApplied(commands, at)];
  }

  /** Proposes commands to this leader, and waits until all of these servers have applied them. If the leader is deposed, the next one gets new commands. */
  *agreed(leader: NodeId, at: readonly NodeId[], count = 1): Story {
    for (let tries = 0; ; tries++) {
      const asked = tries === 0 ? leader : yield* this.elected(at);
      const commands = this.ask(asked, count);
      const isThere = () => this.#haveApplied(commands, at);
      const untilMs = this.sim.now + patienceMs;
      yield [appliedClause(commands, at), () => isThere() || (tries < mostTries && this.sim.now > untilMs)];
      if (isThere()) return;
    }
  }

  /** Waits until these servers have the command in their logs, safe or not. */
  *logged(command: string, at: readonly NodeId[]): Story {
    const has = (id: NodeId) =>
      this.mirror(id).entries.some((entry) => entry.type === "Command" && entry.command === command);
    yield [`the log of ${at.join(", ")} has "${command}"`, () => at.every(has)];
  }

  /** Cuts all links between these servers and the others. */
  isolate(...some: readonly NodeId[]): void {
    for (const a of some) for (const b of this.but(...some)) this.cut(a, b);
  }

  cut(a: NodeId, b: NodeId): void {
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      if (this.#cuts.has(`${from} ${to}`)) continue;
      this.#cuts.add(`${from} ${to}`);
      this.sim.blockLink(from, to);
    }
  }

  /** Mends all links that the story has cut. */
  mend(): void {
    for (const link of this.#cuts) {
      const [from = "", to = ""] = link.split(" ");
      this.sim.unblockLink(from, to);
    }
    this.#cuts.clear();
  }

  crash(...some: readonly NodeId[]): void {
    for (const id of some) this.sim.crash(id);
  }

  restart(...some: readonly NodeId[]): void {
    for (const id of some) this.sim.restart(id);
  }

  /** How many such messages the last event has sent. */
  sentNow(which: (message: RaftMessage, to: NodeId) => boolean): number {
    if (this.event.inApp) return 0;
    return this.event.effects.filter(
      (it) => it.effect === "send" && it.to !== app && which(it.message as RaftMessage, it.to),
    ).length;
  }

  #haveApplied(commands: readonly string[], at: readonly NodeId[]): boolean {
    return at.every((id) => commands.every((command) => this.cluster.isIncluded(id, command)));
  }
}

/** How long a story waits for a leader that may have been deposed, and how often it tries again. */
const patienceMs = 1_000;
const mostTries = 5;

function appliedClause(commands: readonly string[], at: readonly NodeId[]): string {
  const what = commands.length === 1 ? `"${commands[0]}"` : `"${commands[0]}" to "${commands.at(-1)}"`;
  return `${at.join(", ")} ${at.length === 1 ? "has" : "have"} applied ${what}`;
}

const isAppend = (message: RaftMessage): message is AppendEntries => message.type === "AppendEntries";
/** An AppendEntries with entries. */
export const brings = (message: RaftMessage): message is AppendEntries =>
  isAppend(message) && message.entries.length > 0;

/** A scenario that a story drives step by step. The network has no other faults. */
export function told(
  name: string,
  plan: ClusterPlan,
  tell: (stage: Stage) => Story,
  withinMs = 20_000,
): Scenario<Exercise> {
  return scenario<Exercise>({
    name: `12/${name}`,
    faultsMs: 0,
    healMs: withinMs,
    build(setting) {
      const raft = new RaftCluster(setting, plan);
      const stage = new Stage(raft, tell);
      return {
        ...raft.cluster(),
        eventually: {
          [progress]: () =>
            stage.isOver ||
            `After ${withinMs / 1000} s, this had still not happened: ${stage.waitsFor?.[0]}.`,
        },
        completed: () => (stage.isOver ? Math.max(1, raft.completed) : 0),
        script: (sim, event) => stage.onEvent(sim, event),
        shouldDrop: (from, to, message) => stage.isLost(from, to, message as RaftMessage),
      };
    },
  });
}

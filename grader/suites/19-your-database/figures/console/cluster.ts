import type { ClientResponse } from "#cluster/api/store-client.ts";
import { DatabaseInspector } from "#cluster/commit/inspector.ts";
import { describeOutage, findOutages, listNeededGroups } from "#cluster/commit/outages.ts";
import {
  type CommitAim,
  type CommitProgress,
  describeProgress,
  type KeyReport,
  type ShardQuery,
} from "#cluster/commit/phases.ts";
import { getGroup, metadataGroup, replicaGroups, shardRanges } from "#cluster/sql/key-layout.ts";
import { SqlError } from "#cluster/sql/wire.ts";
import type { SqlInput } from "#cluster/stores/store.ts";
import type { SceneData } from "#drawing/scene.ts";
import { type AnyApplication, type AnyNode, type Json, type SimEvent, Simulation } from "#lib/sim";
import type { DatabaseConfig, Exercise } from "#protocol/19-your-database";
import {
  addAgent,
  configureController,
  controllerId,
  createController,
  readControllerMessage,
  relayReplies,
} from "#suites/19-your-database/scenarios/controller-host.ts";
import { nameGroup } from "#suites/19-your-database/scene/layers.ts";
import {
  type ClusterImage,
  type ConsoleOutput,
  type ConsoleStep,
  nodeIds,
  slug,
  spareIds,
  toLinkId,
} from "./data.ts";
import { ConsoleNarrator } from "./narrator.ts";
import { summarizeTable, type WatchedTable } from "./rows.ts";

const config: DatabaseConfig = {
  nodes: [...nodeIds, ...spareIds],
  groups: Object.fromEntries(replicaGroups.map((group) => [group, nodeIds])),
  shards: shardRanges,
  oracle: metadataGroup,
  raft: { electionMinMs: 150, electionMaxMs: 300, heartbeatMs: 50, maxEntries: 100, preVote: false },
  retryMs: 100,
  lockTtlMs: 600,
  snapshotEntries: 1_000,
};

/** Under this seed, each node of our solution leads one shard, so that a transfer has to cross the whole cluster. */
const defaultSeed = 125;
/** A step lasts one network delay, so whatever is sent during one is in flight at its end, and arrives in the next. */
const stepMs = 10;
/** A cluster that has been quiet for this long has no election coming. */
const quietMs = config.raft.electionMaxMs + 5 * stepMs;
/** A new leader needs a round trip or two to apply all that its predecessor had. */
const catchUpMs = 4 * stepMs;
const timeoutMs = 4_000;
const repairTimeoutMs = 12_000;
const maxSteps = 200;
/** Stands in for a machine that is switched off from the start. */
const absentNode: AnyNode = { onMessage() {} };

/** Runs the submission that was loaded last on three simulated nodes. Virtual time stands still between inputs. */
export class ConsoleCluster {
  readonly narrator = new ConsoleNarrator(
    (from, to) => this.#canReach(from, to),
    (node) => this.nodes.includes(node),
  );
  /** The nodes that have the replicas. A spare takes the position of the node that it replaces. */
  readonly nodes = [...nodeIds];
  /** The nodes that are down, and the links that are cut. */
  readonly broken = new Set<string>();
  /** The inspector of each running node. A restart replaces it. */
  readonly inspectors = new Map<string, DatabaseInspector>();
  table: WatchedTable | undefined;
  readonly #sim: Simulation;
  readonly #seed: number;
  readonly #retired: string[] = [];
  readonly #spareInspectors = new Map<string, DatabaseInspector>();
  /** The replacement in progress, with the group of each move so far. Only then does the controller run, so `kill` evicts nobody. */
  #repair:
    | { readonly node: string; readonly moves: Map<string, string>; readonly remaining: Set<string> }
    | undefined;
  /** The replica whose rows are shown for each group: its leader, or else the last that it had. */
  readonly #shownReplicas = new Map<string, DatabaseInspector | undefined>();
  readonly #commits = new Map<number, CommitProgress>();
  #aim: CommitAim | undefined;
  #heldGateway: string | undefined;
  #request: { readonly id: string; readonly input: SqlInput; reply?: Json } | undefined;
  #log = createLog("", 0);

  /** Starts with empty disks, or else as if every node of the cluster in `image` had restarted. */
  constructor(seed = defaultSeed, image?: ClusterImage) {
    this.#seed = image ? image.seed + 1 : seed;
    for (const node of image?.retired ?? []) this.#retire(node);
    const client: AnyApplication = {
      onTimer: (ctx, requestId) =>
        ctx.send(ctx.self, { ...this.#request?.input, type: "Execute", requestId }),
      onMessage: (_ctx, _from, message) => {
        const { type, requestId } = (message ?? {}) as SceneData;
        const isReply = type === "Executed" || type === "SerializationFailure";
        if (isReply && this.#request && requestId === this.#request.id) this.#request.reply = message as Json;
      },
    };
    this.#sim = new Simulation({
      seed: this.#seed,
      throwsOnFailure: false,
      disks: image?.disks,
      delayMs: stepMs,
      nodes: Object.fromEntries(
        [...config.nodes, controllerId].map((id) => [id, () => this.#createNode(id)]),
      ),
      applications: Object.fromEntries(config.nodes.map((id) => [id, client])),
      script: (sim, event) => {
        relayReplies(sim, event);
        this.#followRepair(event);
        this.narrator.observe(event);
      },
    });
    for (const id of this.#sim.nodeIds) this.#sim.clock(id).jump(0, image?.clockMs ?? 0);
    this.settle();
  }

  takeImage(): ClusterImage {
    const kept = this.#sim.nodeIds.filter((id) => !this.#retired.includes(id));
    const disks = Object.fromEntries(kept.map((id) => [id, this.#sim.disk(id).toWrites()]));
    return { disks, retired: [...this.#retired], seed: this.#seed, clockMs: this.#clockMs };
  }

  get #clockMs(): number {
    return this.#sim.clock("n1").read(this.#sim.now);
  }

  /** Starts recording the effects of an input, and returns the record, which grows until the next call. */
  beginInput(gateway: string) {
    this.narrator.beginInput();
    this.#log = createLog(gateway, this.#sim.now);
    return this.#log;
  }

  /** Sends a request to a node's gateway, and runs until it is answered. Throws a `SqlError` if the node dies first. */
  execute(node: string, input: SqlInput): ClientResponse {
    const sim = this.#sim;
    const deadlineMs = sim.now + timeoutMs;
    this.#request = { id: `q${this.#clockMs}`, input };
    const request = this.#request;
    for (const group of listNeededGroups(input)) if (group !== metadataGroup) this.#log.shards.add(group);
    sim.wakeApplication(node, request.id);
    while (!request.reply && !this.broken.has(node) && sim.now < deadlineMs) this.#step();
    this.#log.latencyMs = sim.now - this.#log.startMs;
    if (request.reply)
      return {
        output: request.reply,
        progress: this.inspectors.get(node)?.listProgress(input.interactive?.startTs) ?? [],
      };
    if (this.broken.has(node))
      throw SqlError.create(
        "08006",
        `the connection to ${node} was lost`,
        "The transaction may or may not have committed.",
      );
    return { unknown: describeOutage(input, this.findOutages(node)) };
  }

  /** Runs until the elections and the commits in progress have ended, or can't. */
  settle(): void {
    const sim = this.#sim;
    const deadlineMs = sim.now + timeoutMs;
    const isElecting = () => replicaGroups.some((group) => !this.narrator.leaders[group]);
    for (let endMs = sim.now + quietMs; sim.now < Math.min(endMs, deadlineMs);)
      if (this.#step() || (this.inspectors.size > 1 && isElecting())) endMs = sim.now + quietMs;
  }

  aim(aim: CommitAim | undefined): void {
    this.#aim = aim;
    for (const inspector of this.inspectors.values()) inspector.holdAfter(aim?.after);
  }

  kill(node: string, when = ""): void {
    const groups = this.narrator.listLedGroups(node).map(nameGroup).join(" and ");
    const role = when && node === this.#log.gateway ? "the gateway" : groups && `the leader of ${groups}`;
    this.broken.add(node);
    this.inspectors.delete(node);
    this.#sim.crash(node);
    this.#announce(`${node}${role && `, ${role},`} {fault:is killed}${when}.`, "error");
  }

  /** Kills a node for good, and runs until a spare has replaced it. Throws a `SqlError`, and changes nothing, if none could. */
  destroy(node: string): void {
    const obstacle = [...this.broken].find((each) => each !== node);
    if (this.#retired.length === spareIds.length)
      throw SqlError.create("55000", "no spare is left", `Type kill ${node} instead, which keeps its disk.`);
    if (obstacle)
      throw SqlError.create(
        "55000",
        `${obstacle} is ${obstacle.includes("–") ? "cut" : "down"}, which could keep ${node} from being replaced`,
        "Type start all and heal.",
      );
    try {
      // A trial run on an empty database finds unfinished code before that can cost the reader any data.
      new ConsoleCluster().#replace("n1");
    } catch (error) {
      throw SqlError.create(
        "0A000",
        `replacing a node needs parts 19.6 and 19.9, and a trial run failed: ${(error as Error).message}`,
        "Grade those parts, and then press Restart.",
      );
    }
    this.#replace(node);
  }

  #replace(node: string): void {
    const sim = this.#sim;
    const remaining = new Set(replicaGroups);
    // The drawing has room for one spare at a time.
    const laterSpares = spareIds.slice(this.#retired.length + 1);
    this.#repair = { node, moves: new Map(), remaining };
    this.kill(node, " for good");
    sim.destroy(node);
    for (const spare of laterSpares) sim.blockLink(controllerId, spare);
    sim.crash(controllerId);
    sim.restart(controllerId);
    for (const endMs = sim.now + repairTimeoutMs; remaining.size > 0 && sim.now < endMs;) this.#step();
    sim.crash(controllerId);
    for (const spare of laterSpares) sim.unblockLink(controllerId, spare);
    this.#repair = undefined;
    if (remaining.size > 0)
      throw SqlError.create("XX000", `${node} wasn't replaced in ${[...remaining].join(", ")}`);
    this.#announce(
      `Every group has three replicas again, on ${this.nodes.toSorted().join(", ")}, and can survive another failure.`,
      "text",
    );
  }

  #followRepair(event: SimEvent): void {
    const message = readControllerMessage(event);
    if (!this.#repair || !message || !("requestId" in message)) return;
    const { node, moves, remaining } = this.#repair;
    if (message.type === "MoveReplica") {
      if (moves.size === 0) {
        this.#retire(node);
        this.#announce(`The controller declares ${node} dead, and chooses the spare ${message.to}.`, "text");
      }
      moves.set(message.requestId, message.group);
      return;
    }
    const group = moves.get(message.requestId) ?? "";
    if (remaining.delete(group)) this.narrator.news.push(`${node} has been replaced in ${nameGroup(group)}.`);
  }

  #retire(node: string): void {
    const spare = spareIds[this.#retired.length]!;
    const inspector = this.#spareInspectors.get(spare);
    this.#retired.push(node);
    this.nodes[this.nodes.indexOf(node)] = spare;
    this.broken.delete(node);
    if (inspector) this.inspectors.set(spare, inspector);
    inspector?.holdAfter(this.#aim?.after);
  }

  start(node: string): void {
    this.broken.delete(node);
    this.#sim.restart(node);
    this.#announce(`${node} restarts with nothing but its disk.`, "text");
  }

  setCut(link: string, isCut: boolean): void {
    const [a = "", b = ""] = link.split("–");
    const method = isCut ? "blockLink" : "unblockLink";
    this.broken[isCut ? "add" : "delete"](link);
    this.#sim[method](a, b);
    this.#sim[method](b, a);
    this.#announce(`The link between ${a} and ${b} is ${isCut ? "{fault:cut}" : "repaired"}.`, "text");
  }

  inspect(query?: ShardQuery): KeyReport[] {
    return [...new Set(this.#shownReplicas.values())].flatMap(
      (inspector) =>
        inspector?.inspect(query).filter(({ key }) => this.#shownReplicas.get(getGroup(key)) === inspector) ??
        [],
    );
  }

  findOutages(gateway: string) {
    const health = {
      placement: Object.fromEntries(replicaGroups.map((group) => [group, this.nodes])),
      isUp: (id: string) => !this.broken.has(id),
      isCut: (from: string, to: string) => this.broken.has(toLinkId(from, to)),
      findLeader: (group: string) => this.narrator.leaders[group],
    };
    return findOutages(health, gateway);
  }

  recordStep(caption: string): void {
    const { leaders, sends } = this.narrator;
    const { startMs, gateway, phase, steps } = this.#log;
    steps.push({
      ms: this.#sim.now - startMs,
      caption,
      ...(this.#retired.length > 0 && { nodes: [...this.nodes] }),
      broken: [...this.broken],
      leaders: { ...leaders },
      gateway,
      flights: sends
        .filter(({ from, to }) => from !== to)
        .slice(0, 12)
        .map(({ from, to, chip }) => ({ from, to, chip, isLost: !this.#canReach(from, to) })),
      phase,
      table: this.table ? summarizeTable(this.table, this.inspect(), this.#commits) : null,
    });
  }

  #createNode(id: string): AnyNode {
    if (this.#retired.includes(id) || (id === controllerId && !this.#repair)) return absentNode;
    const inspector = new DatabaseInspector((progress) => {
      this.#commits.set(progress.startTs, progress);
      this.#log.phase = progress.phase;
      this.narrator.news.push(`${describeProgress(progress).replace(/^\w+:/, "The gateway")}.`);
      if (progress.isHeld) this.#heldGateway = id;
    });
    const work = inspector.instantiate(slug) as unknown as Exercise;
    if (id === controllerId) return createController(work, configureController(config)) as AnyNode;
    inspector.holdAfter(this.#aim?.after);
    (this.nodes.includes(id) ? this.inspectors : this.#spareInspectors).set(id, inspector);
    return addAgent(new work.Database(config) as AnyNode);
  }

  /** Returns whether anything notable happened. Throws a `SqlError` if the database's code has failed. */
  #step(): boolean {
    const { narrator } = this;
    const sim = this.#sim;
    narrator.beginStep();
    sim.runUntil(sim.now + stepMs);
    if (sim.failure)
      throw SqlError.create(
        "XX000",
        `the database has stopped: ${sim.failure.message}`,
        "Grade chapter 19 to find the bug, and then press Restart.",
      );
    for (const [group, leader] of Object.entries(narrator.leaders))
      if (sim.now >= narrator.electedMs[group]! + catchUpMs)
        this.#shownReplicas.set(group, this.inspectors.get(leader));
    const caption = narrator.describe();
    if (caption && this.#log.steps.length < maxSteps) this.recordStep(caption);
    if (this.#heldGateway) this.#killAimed(this.#aim!, this.#heldGateway);
    return caption !== "";
  }

  #killAimed({ group, after }: CommitAim, gateway: string): void {
    const victim = group ? this.narrator.leaders[group] : gateway;
    if (victim) this.kill(victim, ` after the ${after} phase`);
    else this.#announce(`${group} has no leader, so no node is killed.`, "note");
    this.#heldGateway = undefined;
    this.aim(undefined);
  }

  #announce(caption: string, kind: ConsoleOutput["kind"]): void {
    this.#log.outputs.push({ kind, text: caption.replace(/\{\w+:([^}]+)\}/g, "$1") });
    this.recordStep(caption);
  }

  #canReach(from: string, to: string): boolean {
    return !this.broken.has(to) && !this.broken.has(toLinkId(from, to));
  }
}

function createLog(gateway: string, startMs: number) {
  const steps: ConsoleStep[] = [];
  const outputs: ConsoleOutput[] = [];
  const phase = null as ConsoleStep["phase"];
  return { gateway, startMs, latencyMs: 0, phase, shards: new Set<string>(), steps, outputs };
}

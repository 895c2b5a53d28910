import { statSync } from "node:fs";
import { join } from "node:path";
import { bundleProgram } from "#engine/build/programs.ts";
import type { NodeId } from "#lib/sim";
import { createTempFolder } from "#real-time/temp-folders.ts";
import { tryRemovePath } from "#support/move-file.ts";
import { createSecret } from "#support/secrets.ts";
import { Subprocess } from "#support/subprocess.ts";
import { UsageError } from "#support/usage-error.ts";
import type { ClientRequest, ClientResponse } from "./api/store-client.ts";
import type { CommitPhase, KeyReport, ShardQuery } from "./commit/phases.ts";
import type { NodeStatus } from "./composite-node.ts";
import type {
  ClusterNodeConfig,
  CommitHold,
  NodeMetrics,
  NodeProcessMessage,
  NodeReport,
  StoreProcessConfig,
  SupervisorMessage,
} from "./node-protocol.ts";
import type { LinkFault, PortMap } from "./peer-links.ts";
import { type PortRange, reservePorts } from "./port-range.ts";
import type { SourceSnapshot } from "./source-snapshot.ts";
import { EngineProcess } from "./sql/engine-process.ts";
import { createEngineServer } from "./sql/engine-relay.ts";

const queryTimeoutMs = 10_000;
/** A running node that has sent nothing for this long counts as unresponsive. */
const maxSilenceMs = 2_000;

/** The last known state of a node process. */
export interface ProcessStatus {
  state: "down" | "starting" | "up" | "paused";
  status: NodeStatus | undefined;
  metrics: NodeMetrics | undefined;
  /** The `performance.now()` at which the process last sent a message or was resumed. A healthy one reports twice a second. */
  lastSeenMs: number;
}

/** A notification from the supervisor about one node. */
export type SupervisorEvent =
  | {
      readonly type: "status" | "printed" | "crashed" | "disk failed" | "disk full" | "port busy";
      readonly id: NodeId;
      readonly text: string;
    }
  | { readonly type: "report"; readonly id: NodeId; readonly report: NodeReport }
  | (NodeProcessMessage & { readonly type: "held"; readonly id: NodeId })
  | { readonly type: "killed"; readonly id: NodeId };

/** The configuration of a cluster. `count` is the number of nodes. */
export interface ClusterPlan extends Omit<StoreProcessConfig, "folder"> {
  readonly count: number;
  readonly sources: SourceSnapshot;
}

/** The configuration of a `Supervisor`. */
export interface SupervisorOptions extends ClusterPlan {
  /** A folder with a disk for each node, which is left in place. By default, the disks are new, and `close` deletes them. */
  readonly folder?: string | undefined;
  /** The password of the client ports. By default, it is a new one. */
  readonly password?: string | undefined;
  /** The nodes that have been replaced, in order. */
  readonly retired?: readonly NodeId[] | undefined;
  /** The nodes whose disks can't be empty. */
  readonly writers?: readonly NodeId[] | undefined;
  readonly onEvent: (event: SupervisorEvent) => void;
}

/** Manages a cluster's node processes: starts, kills and pauses them, injects network faults, and cleans up. */
export class Supervisor {
  /** Every node that the cluster has ever had. One that has been replaced stays down. */
  readonly nodes = new Map<NodeId, ProcessStatus>();
  readonly engine = new EngineProcess();
  readonly password: string;
  clientPorts: PortMap = {};
  /** The path of the program that the processes run, once the cluster is open. */
  program = "";
  /** The nodes that haven't been replaced, in the order of their ports. */
  ids: NodeId[];
  #options: SupervisorOptions;
  readonly #folder: string;
  readonly #processes = new Map<NodeId, Subprocess>();
  readonly #linkFaults = new Map<NodeId, Map<NodeId, LinkFault>>();
  readonly #peerSecret = createSecret();
  #peerPorts: PortMap = {};
  #ports: PortRange | undefined;
  #hold: CommitHold = { id: 0, after: undefined };
  #queryCount = 0;
  /** The queries that haven't been answered, by ID. */
  readonly #queries = new Map<number, { readonly child: Subprocess; finish(answer?: unknown): void }>();
  #isClosed = false;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.password = options.password ?? createSecret();
    this.#folder = options.folder ?? createTempFolder();
    this.ids = Array.from({ length: options.count }, () => this.#addNode());
    for (const id of options.retired ?? []) this.#retire(id);
  }

  /** The ID that the next new node will have. */
  get nextId(): NodeId {
    return `n${this.nodes.size + 1}`;
  }

  #addNode(): NodeId {
    const id = this.nextId;
    this.nodes.set(id, { state: "down", status: undefined, metrics: undefined, lastSeenMs: 0 });
    return id;
  }

  #retire(id: NodeId): void {
    this.ids = this.ids.with(this.ids.indexOf(id), this.#addNode());
  }

  /**
   * Gives the ports of a node that is down to a new one. A node's list of peers is fixed while it runs, so those that are
   * running restart, and need the `founders`, which they would otherwise derive from the new list.
   */
  async replace(id: NodeId, founders: ClusterPlan["founders"]): Promise<void> {
    const running = this.ids.filter((other) => this.nodes.get(other)!.state !== "down");
    const successor = this.nextId;
    await Promise.all(this.ids.map((other) => this.kill(other)));
    this.#options = { ...this.#options, founders };
    this.#retire(id);
    this.#assignPorts();
    for (const other of [...running, successor]) this.start(other);
  }

  /** Adds a node to a temporary cluster, and returns its ID. All the others restart, to learn of their new peer. */
  async grow(): Promise<NodeId> {
    await Promise.all(this.ids.map((id) => this.kill(id)));
    const added = this.#addNode();
    this.ids = [...this.ids, added];
    this.#assignPorts();
    for (const id of this.ids) this.start(id);
    return added;
  }

  /** Returns the highest-ranked node that claims to lead. A deposed leader may not know yet that it was replaced. */
  get leader(): NodeId | undefined {
    const getRank = (id: NodeId) => this.nodes.get(id)?.status?.rank ?? 0;
    const best = this.ids.reduce((one, other) => (getRank(other) > getRank(one) ? other : one));
    return getRank(best) > 0 ? best : undefined;
  }

  /** Lists the nodes that are neither down, starting nor paused. */
  listRunning(): NodeId[] {
    return this.ids.filter((id) => this.nodes.get(id)!.state === "up");
  }

  /** Returns whether a node that should be running has stopped reporting, as it does in an endless loop. */
  isUnresponsive(id: NodeId): boolean {
    const { state, lastSeenMs } = this.nodes.get(id)!;
    return state === "up" && performance.now() - lastSeenMs > maxSilenceMs;
  }

  /** Returns the first of some nodes that is running and, if there is one, not cut off. Throws a `UsageError` if none is running. */
  pickRunning(ids: readonly NodeId[] = this.ids): NodeId {
    const running = ids.filter((other) => this.nodes.get(other)!.state === "up");
    const id = running.find((other) => !this.isInMinority(other)) ?? running[0];
    if (id !== undefined) return id;
    const verb = this.nodes.get(ids[0]!)!.state === "paused" ? "resume" : "start";
    throw new UsageError(`No node that could take the request is running. Type: ${verb} ${ids[0]}`);
  }

  get hasLinkFaults(): boolean {
    return this.#linkFaults.size > 0;
  }

  /** Whether some link is slow, or loses only some of its messages. */
  get hasUnreliableLinks(): boolean {
    const faults = [...this.#linkFaults.values()].flatMap((own) => [...own.values()]);
    return faults.some(
      ({ isCut, delayMs = 0, lossRate = 0 }) => !isCut && lossRate < 1 && delayMs + lossRate > 0,
    );
  }

  /**
   * Returns whether no node is still starting, and all that are running have connections to each other. Messages to and
   * from a process arrive in order, so each node then also knows the faults of its links, and its earlier reports are in.
   */
  async areConnected(): Promise<boolean> {
    if (this.ids.some((id) => this.nodes.get(id)!.state === "starting")) return false;
    const running = this.listRunning();
    const checks = running.map(async (id) => {
      const peers = await this.#ask<NodeId[]>(id, { listLinks: true, queryId: ++this.#queryCount });
      return running.every((other) => other === id || peers?.includes(other));
    });
    return (await Promise.all(checks)).every(Boolean);
  }

  async open(): Promise<void> {
    this.program = await bundleProgram("cluster-node");
    this.#ports = await reservePorts(this.ids.length);
    this.#assignPorts();
    for (const id of this.ids) this.start(id);
  }

  #assignPorts(): void {
    const basePort = this.#ports!.first;
    this.clientPorts = Object.fromEntries(this.ids.map((id, i) => [id, basePort + i]));
    this.#peerPorts = Object.fromEntries(this.ids.map((id, i) => [id, basePort + 1_000 + i]));
  }

  start(id: NodeId): void {
    const node = this.nodes.get(id)!;
    // After Ctrl+C, pasted commands keep arriving until the process has exited.
    if (node.state !== "down" || this.#isClosed) return;
    const { count: _, writers, onEvent, ...config } = this.#options;
    const disk = join(this.#folder, `${id}.disk`);
    const file = statSync(disk, { throwIfNoEntry: false });
    if (file ? file.size === 0 && writers?.includes(id) : config.folder !== undefined) {
      const text = `${disk} is ${file ? "empty" : "missing"}. If it started, the node would forget writes that it has acknowledged.`;
      return onEvent({ type: "disk failed", id, text });
    }
    const child = new Subprocess(process.execPath, [this.program], {
      diesWithParent: true,
      serialization: "advanced",
      stdio: ["pipe", "ignore", "pipe", "ipc"],
    });
    this.#processes.set(id, child);
    Object.assign(node, { state: "starting", status: undefined, metrics: undefined });
    const onEngineCall = createEngineServer(this.engine, (reply) => child.send(reply));
    child.onMessage((message: NodeProcessMessage) => {
      // A process's last reports can arrive after it was killed, and would make a dead node the leader.
      if (this.#processes.get(id) !== child && ["ready", "status", "metrics"].includes(message.type)) return;
      if (message.type === "engineCall") onEngineCall(message);
      else this.#onMessage(id, message);
    });
    void child.ended.then(({ cause, stderr, summary }) => {
      for (const query of this.#queries.values()) if (query.child === child) query.finish();
      if (this.#processes.get(id) !== child) return;
      this.#processes.delete(id);
      if (node.state === "down") return;
      Object.assign(node, { state: "down", status: undefined });
      // Windows has no signals, so there the only evidence of a kill is that the node said nothing.
      const wasKilled = process.platform === "win32" ? stderr.trim() === "" : cause === "killed";
      if (wasKilled) onEvent({ type: "killed", id });
      else onEvent({ type: "crashed", id, text: summary });
    });
    child.send({
      ...config,
      self: id,
      members: [...this.nodes.keys()],
      peerPorts: this.#peerPorts,
      peerSecret: this.#peerSecret,
      clientPorts: this.clientPorts,
      password: this.password,
      folder: this.#folder,
    } satisfies ClusterNodeConfig);
    this.#send(id, { hold: this.#hold });
    this.#sendLinkFaults(id);
  }

  /** Kills a node with SIGKILL, so it has no chance to flush or clean up. */
  async kill(id: NodeId): Promise<void> {
    const child = this.#processes.get(id);
    this.#processes.delete(id);
    Object.assign(this.nodes.get(id)!, { state: "down", status: undefined });
    await child?.kill();
  }

  /** Freezes a node's process, which resembles a long garbage collection pause. */
  pause(id: NodeId): void {
    const node = this.nodes.get(id)!;
    if (node.state !== "up") return;
    node.state = "paused";
    this.#send(id, { pause: true });
  }

  resume(id: NodeId): void {
    const node = this.nodes.get(id)!;
    if (node.state !== "paused") return;
    node.state = "up";
    node.lastSeenMs = performance.now();
    this.#processes.get(id)?.getInput()?.write("\n");
  }

  /** Adds a fault to every link from a node in `from` to a node in `to`, until `heal` is called. */
  injectLinkFault(from: readonly NodeId[], to: readonly NodeId[], fault: LinkFault): void {
    for (const sender of from) {
      const faults = this.#linkFaults.getOrInsert(sender, new Map());
      for (const receiver of to) faults.set(receiver, { ...faults.get(receiver), ...fault });
      this.#sendLinkFaults(sender);
    }
  }

  /** Returns whether a link loses every message. */
  isCut(from: NodeId, to: NodeId): boolean {
    const fault = this.#linkFaults.get(from)?.get(to);
    return fault?.isCut === true || fault?.lossRate === 1;
  }

  /** Returns whether a node is cut off from at least half of the cluster. */
  isInMinority(id: NodeId): boolean {
    return 2 * this.listCutOff(id).length >= this.ids.length;
  }

  /** Lists the other nodes that a node's messages can't reach. */
  listCutOff(id: NodeId): NodeId[] {
    return this.ids.filter((other) => other !== id && this.isCut(id, other));
  }

  /** Releases every gateway. Given a phase, each then holds its next commit there, even if its node starts later. */
  async holdCommits(after: CommitPhase | undefined): Promise<void> {
    this.#hold = { id: this.#hold.id + 1, after };
    for (const id of this.ids) this.#send(id, { hold: this.#hold });
    // Messages arrive in order, so any answer shows that the hold is in place.
    if (after) await Promise.all(this.ids.map((id) => this.inspect(id, { type: "locks" })));
  }

  /** Asks a node about its replicas, once that of `ledGroup` is up to date. Resolves to undefined if it doesn't answer. */
  async inspect(id: NodeId, query: ShardQuery, ledGroup?: string): Promise<readonly KeyReport[] | undefined> {
    return await this.#ask(id, { inspect: query, ledGroup, queryId: ++this.#queryCount });
  }

  /** Has a node execute a request as if a client had sent it. Resolves to undefined if it doesn't answer. */
  async execute(
    id: NodeId,
    request: ClientRequest,
    timeoutMs = queryTimeoutMs,
  ): Promise<ClientResponse | undefined> {
    return await this.#ask(id, { execute: request, queryId: ++this.#queryCount }, timeoutMs);
  }

  async #ask<Answer>(
    id: NodeId,
    query: SupervisorMessage & { queryId: number },
    timeoutMs = queryTimeoutMs,
  ): Promise<Answer | undefined> {
    const child = this.#processes.get(id);
    if (!child || this.nodes.get(id)!.state !== "up") return undefined;
    this.#send(id, query);
    const { promise, resolve } = Promise.withResolvers<unknown>();
    this.#queries.set(query.queryId, { child, finish: resolve });
    // A node that doesn't answer is stuck, which `status` shows.
    using _ = setTimeout(() => resolve(undefined), timeoutMs).unref();
    const answer = await promise;
    this.#queries.delete(query.queryId);
    return answer as Answer | undefined;
  }

  heal(): void {
    this.#linkFaults.clear();
    for (const id of this.ids) this.#sendLinkFaults(id);
  }

  /** Sends an instruction to a node. It is dropped unless the node is up. */
  instruct(id: NodeId, instruction: SupervisorMessage): void {
    if (this.nodes.get(id)!.state === "up") this.#send(id, instruction);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.engine.close();
    await Promise.all(this.ids.map((id) => this.kill(id)));
    this.#ports?.release();
    if (this.#options.folder === undefined) tryRemovePath(this.#folder);
  }

  #sendLinkFaults(id: NodeId): void {
    this.#send(id, { linkFaults: Object.fromEntries(this.#linkFaults.get(id) ?? []) });
  }

  #send(id: NodeId, message: SupervisorMessage): void {
    this.#processes.get(id)?.send(message);
  }

  #onMessage(id: NodeId, message: NodeProcessMessage): void {
    const node = this.nodes.get(id)!;
    const { onEvent } = this.#options;
    node.lastSeenMs = performance.now();
    switch (message.type) {
      case "ready":
        if (node.state === "starting") node.state = "up";
        return;
      case "status":
        node.status = message.status;
        return onEvent({ type: "status", id, text: message.status.text });
      case "report":
        return onEvent({ ...message, id });
      case "answer":
        return this.#queries.get(message.queryId)?.finish(message.answer);
      case "metrics":
        node.metrics = message.metrics;
        return;
      case "printed":
        return onEvent({ type: "printed", id, text: message.line });
      case "held":
        return message.holdId === this.#hold.id ? onEvent({ ...message, id }) : undefined;
      case "crashed":
      case "disk failed":
      case "disk full":
      case "port busy":
        Object.assign(node, { state: "down", status: undefined });
        return onEvent({ type: message.type, id, text: message.reason });
    }
  }
}

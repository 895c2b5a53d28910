import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import type { NodeId } from "#lib/sim";
import { bundleProgram } from "../../build/bundle-cache.mjs";
import { UsageError } from "../../course/chapters.ts";
import { newFolder, removeFolder } from "../suite/temp-folders.ts";
import type { Standing } from "./composite-node.ts";
import { killWithParent } from "./kill-with-parent.ts";
import type { ClusterOrder, Counts, FromMember, StoreOrder, ToMember } from "./node-protocol.ts";
import type { Confirmation, Instruction } from "./operator.ts";
import { type LinkFault, loopback, type Ports } from "./peer-links.ts";

/** How a process is. */
export interface ProcessStatus {
  state: "down" | "starting" | "up" | "paused";
  standing: Standing | undefined;
  counts: Counts | undefined;
}

export type SupervisorEvent =
  | {
      readonly news: "standing" | "printed" | "broken" | "not started";
      readonly id: NodeId;
      readonly text: string;
    }
  | { readonly news: "confirmed"; readonly id: NodeId; readonly confirmation: Confirmation }
  | { readonly news: "up"; readonly id: NodeId };

export interface KeeperOptions extends Omit<StoreOrder, "folder"> {
  readonly count: number;
  readonly hear: (news: SupervisorEvent) => void;
}

const firstPort = 7_201;
const lastPort = 7_991;

/** Keeps the processes of a cluster: it starts them, does to them what it is told, and leaves none behind. */
export class Supervisor {
  readonly seen = new Map<NodeId, ProcessStatus>();
  doors: Ports = {};
  readonly #options: KeeperOptions;
  readonly #folder = newFolder();
  readonly #processes = new Map<NodeId, ChildProcess>();
  readonly #troubles = new Map<NodeId, Map<NodeId, LinkFault>>();
  #ports: Ports = {};
  #program = "";

  constructor(options: KeeperOptions) {
    this.#options = options;
    for (let i = 1; i <= options.count; i++) {
      this.seen.set(`n${i}`, { state: "down", standing: undefined, counts: undefined });
    }
  }

  get ids(): NodeId[] {
    return [...this.seen.keys()];
  }

  /** Of the nodes that say that they lead, the one to believe. */
  get leader(): NodeId | undefined {
    const rankOf = (id: NodeId) => this.seen.get(id)?.standing?.rank ?? 0;
    const best = this.ids.reduce((one, other) => (rankOf(other) > rankOf(one) ? other : one));
    return rankOf(best) > 0 ? best : undefined;
  }

  async open(): Promise<void> {
    this.#program = await bundleProgram("cluster-node");
    const free = await freePorts(this.ids.length);
    this.doors = Object.fromEntries(this.ids.map((id, i) => [id, free + i]));
    this.#ports = Object.fromEntries(this.ids.map((id, i) => [id, free + 1_000 + i]));
    for (const id of this.ids) this.start(id);
  }

  start(id: NodeId): void {
    const seen = this.seen.get(id)!;
    if (seen.state !== "down") return;
    const { count: _, hear, ...order } = this.#options;
    const child = fork(this.#program, [], { execArgv: [], stdio: ["ignore", "ignore", "pipe", "ipc"] });
    killWithParent(child);
    this.#processes.set(id, child);
    Object.assign(seen, { state: "starting", standing: undefined, counts: undefined });
    let lastWords = "";
    child.stderr?.on("data", (text) => {
      lastWords = `${lastWords}${text}`.slice(-500);
    });
    child.on("message", (words: FromMember) => this.#hear(id, words));
    child.on("error", () => {});
    child.on("close", () => {
      if (this.#processes.get(id) !== child) return;
      this.#processes.delete(id);
      if (seen.state === "down") return;
      seen.state = "down";
      hear({ news: "broken", id, text: lastWords.trim().split("\n")[0] || "its process has ended" });
    });
    child.send({
      ...order,
      self: id,
      ports: this.#ports,
      doors: this.doors,
      folder: this.#folder,
    } satisfies ClusterOrder);
    this.#tellTroubles(id);
  }

  /** SIGKILL: the process can do nothing about it. */
  async kill(id: NodeId): Promise<void> {
    const child = this.#processes.get(id);
    this.#processes.delete(id);
    Object.assign(this.seen.get(id)!, { state: "down", standing: undefined });
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    child.kill("SIGKILL");
    await once(child, "exit");
  }

  /** The process stands still, and doesn't know of it. */
  pause(id: NodeId): void {
    this.#signal(id, "SIGSTOP", "up", "paused");
  }

  go(id: NodeId): void {
    this.#signal(id, "SIGCONT", "paused", "up");
  }

  /** From now on, this is wrong on the way from each of some nodes to each of others. */
  trouble(from: readonly NodeId[], to: readonly NodeId[], trouble: LinkFault): void {
    for (const sender of from) {
      const all = this.#troubles.get(sender) ?? new Map<NodeId, LinkFault>();
      for (const receiver of to) all.set(receiver, { ...all.get(receiver), ...trouble });
      this.#troubles.set(sender, all);
      this.#tellTroubles(sender);
    }
  }

  mend(): void {
    this.#troubles.clear();
    for (const id of this.ids) this.#tellTroubles(id);
  }

  /** From the operator to a gateway, which hears it only while it is up. */
  instruct(id: NodeId, instruction: Instruction): void {
    if (this.seen.get(id)!.state === "up") this.#tell(id, instruction);
  }

  async close(): Promise<void> {
    await Promise.all(this.ids.map((id) => this.kill(id)));
    await removeFolder(this.#folder);
  }

  #signal(
    id: NodeId,
    signal: NodeJS.Signals,
    from: ProcessStatus["state"],
    to: ProcessStatus["state"],
  ): void {
    const seen = this.seen.get(id)!;
    if (seen.state === from && this.#processes.get(id)?.kill(signal)) seen.state = to;
  }

  #tellTroubles(id: NodeId): void {
    this.#tell(id, { troubles: Object.fromEntries(this.#troubles.get(id) ?? []) });
  }

  #tell(id: NodeId, told: ToMember): void {
    const child = this.#processes.get(id);
    if (child?.connected) child.send(told);
  }

  #hear(id: NodeId, words: FromMember): void {
    const seen = this.seen.get(id)!;
    const { hear } = this.#options;
    switch (words.says) {
      case "ready":
        if (seen.state === "starting") seen.state = "up";
        return hear({ news: "up", id });
      case "standing":
        seen.standing = words.standing;
        return hear({ news: "standing", id, text: words.standing.text });
      case "confirmed":
        return hear({ news: "confirmed", id, confirmation: words.confirmation });
      case "counts":
        seen.counts = words.counts;
        return;
      case "printed":
        return hear({ news: "printed", id, text: words.line });
      case "fault":
        seen.state = "down";
        return hear({ news: words.isNotStarted ? "not started" : "broken", id, text: words.why });
    }
  }
}

/** The first of so many free ports in a row. The ports 1,000 higher are for the links. */
export async function freePorts(count: number): Promise<number> {
  for (let port = firstPort; port <= lastPort; port += 10) {
    const wanted = Array.from({ length: count }, (_, i) => [port + i, port + 1_000 + i]).flat();
    if ((await Promise.all(wanted.map(isFree))).every(Boolean)) return port;
  }
  throw new UsageError(`All ports from ${firstPort} to ${lastPort} are in use: end another cluster first.`);
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  return await new Promise((done) => {
    server.once("error", () => done(false));
    server.listen(port, loopback, () => server.close(() => done(true)));
  });
}

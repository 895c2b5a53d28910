import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue, type Trace } from "#lib/trace";
import type { ApMessage, Exercise, RegisterConfig, Sibling } from "#protocol/07-cap";
import { type Choices, drawJson, type ObjectModel } from "../../../testkit/index.ts";
import { fail } from "./abd-rules.ts";
import { Cluster, type Packet } from "./cluster.ts";

interface AcceptedWrite extends Sibling {
  readonly replaces: readonly string[];
}

/** What one node has told its clients. */
interface NodeView {
  writeCount: number;
  /** Every dot that it has returned. */
  readonly seen: Set<string>;
  /** Every dot that it is known to have replaced. */
  readonly replaced: Set<string>;
  /** The dots of its recent replies, from which clients choose what to replace. */
  replies: readonly (readonly string[])[];
  gossipCount: number;
}

/** The contract of the multi-value register, as its clients see it. The format of Gossip is the submission's own. */
export class ApRegisterModel implements ObjectModel {
  readonly events;
  readonly #random: Choices;
  readonly #config: RegisterConfig;
  readonly #cluster: Cluster<ApMessage>;
  readonly #views = new Map<NodeId, NodeView>();
  readonly #writes = new Map<string, AcceptedWrite>();
  #request: { readonly node: NodeId; readonly id: number; reply?: readonly Sibling[] } = { node: "", id: 0 };

  constructor(
    work: Exercise,
    random: Choices,
    trace: Trace | undefined,
    faults: "none" | "network" | "crashes",
  ) {
    this.#random = random;
    const nodes = random.pick([
      ["n1", "n2", "n11"],
      ["n1", "n2"],
      ["n3", "n1", "n2", "n10"],
    ]);
    this.#config = { nodes, retryMs: random.pick([40, 60]), deadlineMs: 200 };
    for (const id of nodes)
      this.#views.set(id, {
        writeCount: 0,
        seen: new Set(),
        replaced: new Set(),
        replies: [[]],
        gossipCount: 0,
      });
    this.#cluster = new Cluster(nodes, this.#config.retryMs);
    const hooks = {
      createNode: () => new work.MultiValueRegister(this.#config),
      onSend: this.#onSend.bind(this),
      onStart: this.#expectGossip.bind(this),
    };
    this.#cluster.start(hooks, random.int(1_000_000), trace);
    const updateOften = (node: NodeId) =>
      random.list(10, 14, () => {
        this.#update(node);
        this.#cluster.advance(this.#config.retryMs / 2);
      });
    this.events = {
      read: { weight: 5, run: () => this.#read(random.pick(nodes)) },
      update: { weight: 5, run: () => this.#update(random.pick(nodes)) },
      updateOften: { weight: 0.2, run: () => updateOften(random.pick(nodes)) },
      readAndCrash: {
        weight: faults === "crashes" ? 1.5 : 0,
        run: () => this.#readAndCrash(random.pick(nodes)),
      },
      healthyPeriod: { weight: 1, run: () => this.#cluster.run(this.#config.retryMs) },
      ...(faults === "none" ? {} : this.#cluster.createFaults(random, faults === "crashes")),
    };
  }

  #expectGossip(node: NodeId): void {
    const [view, { retryMs }] = [this.#views.get(node)!, this.#config];
    const count = view.gossipCount;
    const describe = () =>
      `${node} sent no Gossip for ${2 * retryMs} ms. Expected it every ${retryMs} ms, whether the node is busy or idle`;
    this.#cluster.drivers.get(node)!.expectWithin(2 * retryMs, () => view.gossipCount > count, describe);
  }

  #onSend(from: NodeId, _to: NodeId, message: ApMessage): void {
    const isGossip = message.type === "Gossip";
    if (isGossip) {
      this.#views.get(from)!.gossipCount++;
      return this.#expectGossip(from);
    }
    const request = this.#request;
    if (message.type !== "Values" || from !== request.node || message.id !== request.id || request.reply)
      fail(
        `${from} sent its application a ${message.type} that answers no open request. Expected exactly one reply to each (invariant 2)`,
      );
    request.reply = message.values;
  }

  /** Returns the reply, or undefined if the node crashes first. It may try its peers, which don't answer. */
  #call(node: NodeId, message: ApMessage & { readonly id: number }): readonly Sibling[] | undefined {
    const [driver, { deadlineMs }] = [this.#cluster.drivers.get(node)!, this.#config];
    const { incarnation, nowMs } = driver;
    this.#request = { node, id: message.id };
    this.#cluster.request(node, message);
    while (!this.#request.reply && driver.incarnation === incarnation) {
      if (driver.nowMs > nowMs + deadlineMs)
        fail(
          `Unavailable: ${node} received a ${message.type} while isolated. Expected a reply within ${deadlineMs} ms, got none (invariant 2)`,
        );
      this.#cluster.advance();
    }
    return this.#request.reply;
  }

  #fetch(node: NodeId): readonly Sibling[] {
    return this.#call(node, { type: "Read", id: this.#request.id + 1 }) ?? this.#fetch(node);
  }

  #read(node: NodeId): void {
    this.#checkSiblings(node, this.#fetch(node));
  }

  /** Lets a node reveal what it has just heard, and checks that it still knows it after a crash. */
  #readAndCrash(node: NodeId): void {
    this.#cluster.run(10);
    this.#read(node);
    this.#cluster.drivers.get(node)!.crash();
    this.#read(node);
  }

  /** Gives a node more than ten siblings, so that some dots are prefixes of others. */
  addManySiblings(): this {
    const node = this.#random.pick(this.#config.nodes);
    this.#random.list(11, 25, () => this.#update(node, []));
    return this;
  }

  /** Isolates every node for a long time, and then updates each of them. */
  addLongPartition(): this {
    for (let period = 0; period < 1_200; period++) {
      this.#cluster.advance(this.#config.retryMs);
      this.#cluster.inFlight = [];
    }
    for (const node of this.#config.nodes) this.#update(node);
    return this;
  }

  /** Draws what an update replaces. Its client may have read long ago, or may keep some of the siblings that it read. */
  #drawReplaced({ replies }: NodeView): readonly string[] {
    const random = this.#random;
    const read = replies[replies.length - 1 - random.size(0, replies.length - 1)]!;
    return random.chance(0.4) ? read.filter(() => random.chance(0.3)) : read;
  }

  #update(node: NodeId, replaces = this.#drawReplaced(this.#views.get(node)!)): void {
    const [random, view] = [this.#random, this.#views.get(node)!];
    const write = { dot: `${node}:${view.writeCount + 1}`, value: drawJson(random) as Json, replaces };
    const reply = this.#call(node, {
      type: "Update",
      id: this.#request.id + 1,
      value: write.value,
      replaces,
    });
    const siblings = reply ?? this.#fetch(node);
    const isApplied = siblings.some(({ dot }) => dot === write.dot);
    if (reply && !isApplied)
      fail(
        `${node} accepted its update number ${view.writeCount + 1}, of ${formatValue(write.value)}. Expected a sibling with the dot ${write.dot}, got ${formatValue(siblings, 300)} (invariant 5)`,
      );
    if (isApplied) this.#writes.set(write.dot, write);
    if (isApplied) view.writeCount++;
    this.#checkSiblings(node, siblings);
  }

  #isReplaced(dot: string): boolean {
    return [...this.#writes.values()].some(({ replaces }) => replaces.includes(dot));
  }

  #checkSiblings(node: NodeId, siblings: readonly Sibling[]): void {
    const view = this.#views.get(node)!;
    const dots = siblings.map(({ dot }) => dot);
    const result = () => `${node} returned ${formatValue(siblings, 300)}`;
    for (const { dot, value } of siblings) {
      const write = this.#writes.get(dot);
      if (
        !write ||
        canonical(write.value) !== canonical(value) ||
        dots.indexOf(dot) !== dots.lastIndexOf(dot)
      )
        fail(
          `${result()}. Expected ${write ? `the dot ${dot} once, with the value ${formatValue(write.value)}` : `no dot ${dot}, since no surviving update has it`} (invariant 5)`,
        );
      for (const replaced of write.replaces) view.replaced.add(replaced);
      view.seen.add(dot);
    }
    const resurrected = dots.find((dot) => view.replaced.has(dot));
    if (resurrected)
      fail(`Resurrection: ${result()}, although it has shown that ${resurrected} was replaced (invariant 6)`);
    for (const dot of view.seen) {
      if (dots.includes(dot) || view.replaced.has(dot)) continue;
      if (!this.#isReplaced(dot))
        fail(
          `Lost write: ${result()}. Expected ${dot} too, which it had returned before and no client has replaced (invariant 5)`,
        );
      view.replaced.add(dot);
    }
    view.replies = [...view.replies.slice(-4), dots];
  }

  check(): void {
    if (!this.#random.chance(0.3)) this.#cluster.advance();
  }

  /** Heals the network, or all of it except one link, and waits for every node to hold exactly the live values. */
  finish(): void {
    const { nodes, retryMs } = this.#config;
    const cut = nodes.length > 2 && this.#random.chance(0.5) ? this.#random.shuffle(nodes).slice(0, 2) : [];
    const isDelivered = ({ from, to }: Packet<ApMessage>) => !cut.includes(from) || !cut.includes(to);
    const live = [...this.#writes.keys()].filter((dot) => !this.#isReplaced(dot)).sort();
    const getDots = (node: NodeId) => this.#views.get(node)!.replies.at(-1)!.toSorted();
    this.#cluster.stopCrashes();
    for (let periods = 2; ; periods += 2) {
      this.#cluster.run(2 * retryMs, isDelivered);
      for (const node of nodes) this.#read(node);
      const lagging = nodes.find((node) => getDots(node).join() !== live.join());
      if (!lagging) return;
      const network =
        cut.length > 0 ? `Every link but ${cut.join("–")} was healthy` : "The network was healthy";
      if (periods >= 80)
        fail(
          `No convergence: ${network} for ${periods * retryMs} ms. At ${lagging}, expected the dots ${formatValue(live, 200)}, got ${formatValue(getDots(lagging), 200)} (invariant 7)`,
        );
    }
  }
}

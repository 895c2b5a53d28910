import { type Choices, drawJson, fail, type ObjectModel } from "#engine/testkit/index.ts";
import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatComparison, formatValue, type Trace } from "#lib/trace";
import type { ApMessage, Exercise, RegisterConfig, Sibling } from "#protocol/07-cap";
import { anomalies } from "../rules.ts";
import { Cluster, type Packet } from "./cluster.ts";

interface AcceptedWrite extends Sibling {
  readonly node: NodeId;
  readonly replaces: readonly string[];
}

/** What one node has told its clients. */
interface NodeView {
  writeCount: number;
  /** The incarnation that sent its latest reply. */
  incarnation: number;
  /** Its own dots, and every dot that this incarnation has returned. */
  seen: Set<string>;
  /** The dots that its own updates replaced, and those that this incarnation has shown to be replaced. */
  replaced: Set<string>;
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
  /** The incarnation that sent the latest reply, which may have crashed since. */
  #replyIncarnation = 1;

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
        incarnation: 1,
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
    const view = this.#views.get(node)!;
    const { retryMs } = this.#config;
    const count = view.gossipCount;
    const describe = () =>
      `${node} sent no Gossip for ${2 * retryMs} ms. Expected it every ${retryMs} ms, whether the node is busy or idle`;
    this.#cluster.drivers
      .get(node)!
      .expectAtPace(2 * retryMs, () => view.gossipCount > count, anomalies.missingGossip.of(node), describe);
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
        anomalies.strayReply.of(from),
        `${from} sent its application a ${message.type} that answers no open request. Expected exactly one reply to each`,
      );
    request.reply = message.values;
    this.#replyIncarnation = this.#cluster.drivers.get(from)!.incarnation;
  }

  /** Returns the reply, or undefined if the node crashes first. It may try its peers, which don't answer. */
  #call(node: NodeId, message: ApMessage & { readonly id: number }): readonly Sibling[] | undefined {
    const driver = this.#cluster.drivers.get(node)!;
    const { deadlineMs } = this.#config;
    const { incarnation, nowMs } = driver;
    this.#request = { node, id: message.id };
    this.#cluster.request(node, message);
    while (!this.#request.reply && driver.incarnation === incarnation) {
      if (driver.nowMs > nowMs + deadlineMs)
        fail(
          anomalies.missingReply.of(node),
          `${node} received a ${message.type} while isolated. Expected a reply within ${deadlineMs} ms, got none`,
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

  /** Lets a node reveal what it has just heard, and then crash before its client replaces it. */
  #readAndCrash(node: NodeId): void {
    this.#cluster.run(10);
    this.#read(node);
    this.#cluster.drivers.get(node)!.crash();
    if (this.#random.chance(0.5)) this.#update(node);
    else this.#read(node);
  }

  /** Has a client read two of a peer's writes, and replace some of them after a crash that may have lost both. */
  addUpdateAcrossCrash(replacedCounts: readonly number[]): this {
    const [writer, node] = this.#config.nodes as [NodeId, NodeId];
    for (let i = 0; i < 2; i++) this.#update(writer, []);
    this.#awaitConvergence([]);
    this.#cluster.drivers.get(node)!.crash();
    this.#update(
      node,
      replacedCounts.map((count) => `${writer}:${count}`),
    );
    return this;
  }

  /**
   * Has a client replace what it read just after Gossip arrived. The node crashes in between, before its next timer. The
   * Gossip brings one value, which replaces `replacedCount` that the node already had.
   */
  addCrashAfterGossip(replacedCount: number): this {
    const [writer, node] = this.#config.nodes as [NodeId, NodeId];
    for (let i = 0; i < replacedCount; i++) this.#update(writer, []);
    if (replacedCount > 0) this.#awaitConvergence([]);
    this.#update(writer, [...this.#writes.keys()]);
    this.#cluster.advance(2 * this.#config.retryMs);
    for (const packet of this.#cluster.inFlight.splice(0)) this.#cluster.deliver(packet);
    this.#read(node);
    this.#cluster.drivers.get(node)!.crash();
    this.#update(node, this.#views.get(node)!.replies.at(-1));
    return this;
  }

  /** Gives a node more than ten siblings, so that some dots are prefixes of others. */
  addManySiblings(): this {
    const node = this.#random.pick(this.#config.nodes);
    this.#random.list(11, 25, () => this.#update(node, []));
    return this;
  }

  /** Keeps updating one node, which must still find the time to gossip. */
  addSteadyUpdates(): this {
    const [node] = this.#config.nodes as [NodeId];
    this.#cluster.drivers.get(node)!.runBusy(() => this.#update(node));
    return this;
  }

  /** Holds every node to the pace of its gossip. */
  gradePace(): this {
    for (const driver of this.#cluster.drivers.values()) driver.gradesMinorRules = true;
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
    const random = this.#random;
    const view = this.#views.get(node)!;
    const write = { node, dot: `${node}:${view.writeCount + 1}`, value: drawJson(random) as Json, replaces };
    const reply = this.#call(node, {
      type: "Update",
      id: this.#request.id + 1,
      value: write.value,
      replaces,
    });
    const siblings = reply ?? this.#fetch(node);
    const isApplied = siblings.some(({ dot }) => dot === write.dot);
    if (!isApplied) {
      const text =
        `${node} accepted its update number ${view.writeCount + 1}, of ${formatValue(write.value)}. ` +
        `Expected a sibling with the dot ${write.dot}, got ${formatValue(siblings, 300)}`;
      if (siblings.some(({ dot }) => !this.#writes.has(dot)))
        fail(anomalies.misnumberedDot.of(node, write.dot), text);
      if (reply) fail(anomalies.unappliedUpdate.of(node, write.dot), text);
    }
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
    if (view.incarnation < this.#replyIncarnation) {
      // A crash may lose whatever came from gossip, since the peers will send it again.
      const own = [...this.#writes.values()].filter((write) => write.node === node);
      view.incarnation = this.#replyIncarnation;
      view.seen = new Set(own.map(({ dot }) => dot));
      view.replaced = new Set(own.flatMap(({ replaces }) => replaces));
    }
    for (const { dot, value } of siblings) {
      const write = this.#writes.get(dot);
      if (!write || canonical(write.value) !== canonical(value))
        fail(
          anomalies.phantomSibling.of(node, dot, ...dots),
          `${result()}. Expected ` +
            (write
              ? `the dot ${dot} to have the value ${formatValue(write.value)}`
              : `no dot ${dot}, since no surviving update has it`),
        );
      for (const replaced of write.replaces) view.replaced.add(replaced);
      view.seen.add(dot);
    }
    const resurrected = dots.find((dot) => view.replaced.has(dot));
    if (resurrected)
      fail(
        anomalies.resurrection.of(node, resurrected, ...dots),
        `${result()}, although it has acknowledged or shown that ${resurrected} was replaced`,
      );
    for (const dot of view.seen) {
      if (dots.includes(dot) || view.replaced.has(dot)) continue;
      if (!this.#isReplaced(dot))
        fail(
          anomalies.lostWrite.of(node, dot, ...dots),
          `${result()}. Expected ${dot} too, which it had returned before and no client has replaced`,
        );
      view.replaced.add(dot);
    }
    if (new Set(dots).size < dots.length)
      fail(anomalies.malformedMessage.of(node), `${result()}. Expected each sibling once`);
    view.replies = [...view.replies.slice(-4), dots];
  }

  check(): void {
    if (!this.#random.chance(0.3)) this.#cluster.advance();
  }

  /** Heals the network, or all of it except one link, and waits for every node to hold exactly the live values. */
  finish(): void {
    const { nodes } = this.#config;
    this.#awaitConvergence(
      nodes.length > 2 && this.#random.chance(0.5) ? this.#random.shuffle(nodes).slice(0, 2) : [],
    );
  }

  #awaitConvergence(cut: readonly NodeId[]): void {
    const { nodes, retryMs } = this.#config;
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
        cut.length > 0 ? `every link but ${cut.join("–")} was healthy` : "the network was healthy";
      if (periods >= 80)
        fail(
          anomalies.noConvergence.of(lagging),
          `${network} for ${periods * retryMs} ms. At ${lagging}, ` +
            `expected the dots ${formatComparison(getDots(lagging), live)}`,
        );
    }
  }
}

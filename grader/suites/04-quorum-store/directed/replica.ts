import { type NodeDriver, vary } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Message, Row } from "#protocol/04-quorum-store";
import type { Peers } from "../model/peers.ts";
import { type RunSetup, slackMs } from "../model/setup.ts";
import type { Workload } from "../model/workload.ts";
import { makeRow } from "../scenarios/rows.ts";

/**
 * Directed runs, each of which sets up a race that random events seldom would. They expect three replicas, W = R = 2
 * and one key. The comments call the other two replicas A and B.
 */
export class Scripts {
  readonly #setup: RunSetup;
  readonly #node: NodeDriver<Message>;
  readonly #cluster: Peers;
  readonly #workload: Workload;
  readonly #key: string;
  readonly #a: NodeId;
  readonly #b: NodeId;

  constructor(setup: RunSetup, cluster: Peers, workload: Workload) {
    this.#setup = setup;
    this.#node = setup.node;
    this.#cluster = cluster;
    this.#workload = workload;
    this.#key = setup.keys[0] as string;
    // B wins a tie between their counters.
    [this.#a, this.#b] = setup.otherReplicas.toSorted() as [NodeId, NodeId];
  }

  #createRow(counter: number, writer: NodeId, key = this.#key): Row {
    return this.#cluster.register(makeRow(key, counter, writer, vary(`${writer}.${counter}`)));
  }

  /** Returns three rows. The second beats the first on its node ID alone, and the last is the oldest. */
  #createRivals(): [Row, Row, Row] {
    return [this.#createRow(9, this.#a), this.#createRow(9, this.#b), this.#createRow(8, this.#b)];
  }

  /** Delivers a peer's pending requests of one type, and then its responses. All other messages stay in flight. */
  #roundTrip(peer: NodeId, type: Message["type"], maxCount = Number.POSITIVE_INFINITY): void {
    const node = this.#node;
    const { inFlight } = node.network;
    const transmit = (envelopes: typeof inFlight) => {
      for (const envelope of envelopes) {
        inFlight.splice(inFlight.indexOf(envelope), 1);
        node.transmit(envelope);
      }
    };
    node.advance(slackMs / 2);
    transmit(inFlight.filter(({ to, message }) => to === peer && message.type === type).slice(0, maxCount));
    transmit(inFlight.filter(({ from }) => from === peer));
    node.advance(slackMs / 2);
  }

  read(): void {
    this.#workload.read(this.#key);
    this.#node.settle();
  }

  #complete(type: "Put" | "Get" | "Delete"): void {
    this.#workload.request(type, this.#key);
    this.#workload.heal();
  }

  /** Loses all messages in flight and writes the key, so that only the node's disk can keep it from reusing a version. */
  readAndOverwrite(): void {
    this.#node.network.inFlight.length = 0;
    this.read();
    this.#complete("Put");
  }

  /** Sends the node a row, a concurrent one that beats it, and then two that it must ignore. */
  storeRivals(): void {
    const [loser, winner, oldest] = this.#createRivals();
    for (const row of [loser, winner, loser, oldest]) {
      this.#workload.write(row);
      this.#node.settle();
      this.read();
    }
  }

  /** Sends the node a row, and in the same instant an older one, whose ack vouches for a row that is at least as new. */
  storeSupersededRow(): void {
    const [loser, winner] = this.#createRivals();
    for (const row of [winner, loser]) this.#workload.write(row);
  }

  /** Gives two Puts the same responses. In between, the node stores a row with a low counter for another key. */
  overlapPuts(): void {
    const { otherReplicas, isReplica } = this.#setup;
    for (const peer of otherReplicas) this.#cluster.write(peer, this.#createRow(9, this.#a));
    for (let i = 0; i < 2; i++) this.#workload.request("Put", this.#key);
    for (const peer of otherReplicas) this.#roundTrip(peer, "ReplicaRead", 1);
    if (isReplica) this.#workload.write(this.#createRow(1, this.#a, `${this.#key}2`));
    for (const peer of otherReplicas) this.#roundTrip(peer, "ReplicaRead");
    this.#workload.heal();
  }

  /** Completes a Put with A, or with a fallback node if there is one. Its responses arrive again during a second Put. */
  repeatResponses(): void {
    const node = this.#node;
    const { config, self } = this.#setup;
    const [fallback] = config.fallbacks;
    const repeat = (responses: typeof node.network.delivered) => {
      for (const response of responses) node.transmit(response);
      node.advance(slackMs);
    };
    this.#workload.request("Put", this.#key);
    this.#roundTrip(this.#a, "ReplicaRead");
    node.advance(config.retryMs);
    this.#roundTrip(fallback ?? this.#a, fallback ? "Hint" : "ReplicaWrite");
    const responses = node.network.delivered.filter(({ to }) => to === self);
    for (const peer of [this.#a, this.#b]) this.#cluster.write(peer, this.#createRow(9, this.#b));
    this.#workload.request("Put", this.#key);
    repeat(responses);
    this.#roundTrip(this.#a, "ReplicaRead");
    repeat(responses);
  }

  /** Has a Get repair the node itself. During a second Get, a newer write overtakes the response that invites a repair. */
  repairSelf(): void {
    const writeToPeers = (counter: number) => {
      for (const peer of [this.#a, this.#b]) this.#cluster.write(peer, this.#createRow(counter, this.#a));
    };
    writeToPeers(5);
    this.#complete("Get");
    this.#node.runHealthy(slackMs);
    this.read();
    writeToPeers(6);
    this.#workload.request("Get", this.#key);
    this.#node.advance(slackMs);
    this.#workload.write(this.#createRow(7, this.#b));
    this.#workload.heal();
    this.#node.runHealthy(slackMs);
  }

  /** Lets a response that invites a repair arrive after its Get's timeout. */
  respondAfterTimeout(): void {
    this.#workload.getWithLateResponse(this.#key, "afterTimeout");
  }

  /** Lets a Get fail, and then delivers responses that disagree. */
  respondAfterFailure(): void {
    const [loser, winner] = this.#createRivals();
    this.#cluster.write(this.#a, loser);
    this.#cluster.write(this.#b, winner);
    this.#workload.request("Get", this.#key);
    this.#node.advance(this.#setup.config.timeoutMs + slackMs);
    this.#node.runHealthy(slackMs);
  }

  /** Deletes a second key while the first Delete is still waiting for B, which stays unreachable past both timeouts. */
  overlapDeletes(): void {
    const { retryMs, timeoutMs } = this.#setup.config;
    this.#cluster.disconnect([this.#b]);
    for (const key of [this.#key, `${this.#key}2`]) {
      this.#workload.request("Delete", key);
      this.#node.runHealthy(2 * retryMs);
    }
    this.#node.runHealthy(timeoutMs);
  }

  /** Runs a Delete that every replica acknowledges at once. It works with any W. */
  deleteWithoutFaults(): void {
    this.#workload.request("Delete", this.#key);
    this.#node.runHealthy(this.#setup.config.timeoutMs + slackMs);
  }

  /** Purges another coordinator's tombstone, and then writes its key, whose version only the node's counter remembers. */
  writeAfterPurge(source: "ReplicaWrite" | "MerkleRows"): void {
    const { config } = this.#setup;
    const tombstone = { ...this.#createRow(9, this.#a), value: null };
    this.#workload.write(this.#createRow(5, this.#b));
    this.#node.settle();
    if (source === "MerkleRows") this.#merge(tombstone);
    this.#workload.purgeEverywhere(tombstone);
    this.#workload.write(this.#createRow(1, this.#a, `${this.#key}2`));
    this.#node.advance((config.graceMs ?? 0) - slackMs);
    this.read();
    this.#node.advance(3 * slackMs);
    this.read();
    this.#complete("Put");
  }

  #merge(row: Row): void {
    this.#cluster.write(this.#a, row);
    this.#node.deliver(this.#a, { type: "MerkleRows", paths: [], rows: [row] });
    this.#node.advance(slackMs);
  }

  /** Like {@link storeRivals}, with rows that arrive by anti-entropy. */
  mergeRivals(): void {
    const [loser, winner, oldest] = this.#createRivals();
    for (const row of [loser, winner, loser, oldest]) {
      this.#merge(row);
      this.read();
    }
  }

  /** Replaces a hint with a concurrent one. Then older hints arrive, and acks that are for older rows or other replicas. */
  hintRivals(): void {
    const node = this.#node;
    const [loser, winner, oldest] = this.#createRivals();
    for (const row of [loser, winner, loser, oldest]) {
      node.deliver(row.version.node, { type: "Hint", ...row, intendedReplica: this.#a });
      node.settle();
      if (row !== winner) this.awaitHandoff();
    }
    node.deliver(this.#b, { type: "Hint", ...winner, intendedReplica: this.#b });
    node.advance(slackMs);
    this.#workload.acknowledge(winner, this.#b);
    for (const row of [oldest, loser]) this.#workload.acknowledge(row, this.#a);
  }

  /** Has a fallback node that is also a replica serve a row that is newer than its hint, and then the reverse. */
  readRowAndHint(): void {
    const [loser, winner, oldest] = this.#createRivals();
    this.#workload.write(loser);
    for (const row of [oldest, winner]) {
      this.#node.deliver(row.version.node, { type: "Hint", ...row, intendedReplica: this.#a });
      this.#node.advance(slackMs);
      this.awaitHandoff();
    }
  }

  /** Reads the key before and after a round of handoffs, which shows whether a hint is lost or only hidden. */
  awaitHandoff(): void {
    this.#node.settle();
    this.read();
    this.#node.advance(this.#setup.config.handoffMs + 2 * slackMs);
    this.read();
  }

  /** Reads and writes a key whose newest row only the fallback nodes have, while A and B are unreachable. */
  useRowOnFallbacks(): void {
    const { config } = this.#setup;
    this.#workload.write(this.#createRow(5, this.#a));
    for (const peer of config.fallbacks) this.#cluster.write(peer, this.#createRow(9, this.#a));
    this.#cluster.disconnect([this.#a, this.#b]);
    for (const type of ["Get", "Put"] as const) {
      this.#workload.request(type, this.#key);
      this.#node.runHealthy(config.timeoutMs + slackMs);
    }
  }

  /** Has B's response, with a newer row that no other replica has, arrive while a Get writes back A's row. */
  respondDuringWriteBack(): void {
    const [loser, winner] = this.#createRivals();
    this.#cluster.write(this.#a, loser);
    this.#cluster.write(this.#b, winner);
    this.#workload.request("Get", this.#key);
    this.#roundTrip(this.#a, "ReplicaRead");
    this.#roundTrip(this.#b, "ReplicaRead");
    this.#roundTrip(this.#a, "ReplicaWrite");
    this.#workload.heal();
  }

  /** Has a Get use much of its time before it starts a write-back, which nobody acknowledges. */
  stallWriteBack(): void {
    const { retryMs, timeoutMs } = this.#setup.config;
    this.#cluster.write(this.#a, this.#createRow(9, this.#a));
    this.#workload.request("Get", this.#key);
    this.#node.advance(retryMs + slackMs);
    for (const peer of [this.#a, this.#b]) this.#roundTrip(peer, "ReplicaRead");
    this.#node.advance(timeoutMs);
  }

  /** Has a Get find two rows that differ only in the node of their versions, so that neither is on W replicas. */
  readEqualValues(): void {
    const [loser, winner] = this.#createRivals();
    this.#cluster.write(this.#a, loser);
    this.#cluster.write(this.#b, { ...winner, value: loser.value });
    this.#workload.request("Get", this.#key);
    for (const peer of [this.#a, this.#b]) this.#roundTrip(peer, "ReplicaRead");
    this.#workload.heal();
  }

  /** Reads a Put of the node's own that has reached no other replica, and then lets both operations finish. */
  readUnfinishedPut(): void {
    this.#workload.request("Put", this.#key);
    this.#roundTrip(this.#a, "ReplicaRead");
    this.#workload.request("Get", this.#key);
    this.#roundTrip(this.#b, "ReplicaRead");
    this.#workload.heal();
  }
}

import { drawCrashPosition, fail, failPace, type NodeModel, vary } from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import type { Message, Request, Row } from "#protocol/04-quorum-store";
import { anomalies } from "../rules.ts";
import { formatEntry, formatReply, isOlder } from "../scenarios/rows.ts";
import type { ReplicaContract } from "./contract.ts";
import { formatRequest } from "./operations.ts";
import { drawString, type Peers } from "./peers.ts";
import { type Features, type RunSetup, slackMs } from "./setup.ts";

/** The events of a run. Some string several steps together, to reach states that single steps rarely would. */
export class Workload {
  readonly #features: Features;
  readonly #setup: RunSetup;
  readonly #contract: ReplicaContract;
  readonly #cluster: Peers;
  /** The node's own puts. Most have a new value for their key, which tells the model whose row is whose. */
  readonly #puts: { readonly key: string; readonly value: string }[] = [];
  #probeCount = 0;

  constructor(features: Features, setup: RunSetup, contract: ReplicaContract, cluster: Peers) {
    this.#features = features;
    this.#setup = setup;
    this.#contract = contract;
    this.#cluster = cluster;
  }

  createEvents(): NodeModel<Message>["events"] {
    const { random, node, config, keys, isReplica, isPurging, hasDeletes, otherReplicas } = this.#setup;
    const { role, faults } = this.#features;
    const hasClient = role === "coordinator";
    const event = (weight: number, isEnabled: boolean, run: (key: string) => void) => ({
      weight: isEnabled ? weight : 0,
      run: () => run(random.pick(keys)),
    });
    const hasAntiEntropy = config.antiEntropyMs !== null && isReplica && otherReplicas.length > 0;
    return {
      request: event(4, hasClient, (key) => this.request(this.#drawType(), key)),
      overlap: event(1, hasClient, (key) => random.list(2, 4, () => this.request(this.#drawType(), key))),
      sequence: event(3, hasClient, (key) => this.#runSequence(key)),
      exchange: event(3, role !== "replica", () => this.#exchange()),
      run: event(1, role !== "replica", () => node.runHealthy(random.between(1, config.timeoutMs + slackMs))),
      partition: event(1, role !== "replica" && faults !== "none", () => this.#cluster.partition()),
      heal: event(1, hasClient, () => this.heal()),
      crashInWrite: event(1, hasClient && faults === "all", (key) => this.#crashInWrite(key)),
      remoteWrite: event(2, hasClient, (key) => this.#cluster.writeToSome(this.#cluster.drawRow(key))),
      write: event(2, isReplica, (key) => this.write(this.#cluster.drawRow(key))),
      read: event(2, isReplica || config.fallbacks.includes(this.#setup.self), (key) => this.read(key)),
      remoteDelete: event(
        isPurging ? 4 : 0.3,
        hasDeletes && config.fallbacks.length === 0 && isReplica,
        (key) => this.#deleteEverywhere(key),
      ),
      endGracePeriod: event(1.5, isPurging, (key) => this.#endGracePeriod(key)),
      hint: event(6, role === "fallback", (key) => this.#hint(key)),
      replicaAck: event(3, role === "fallback", (key) => this.acknowledge(this.#cluster.drawRow(key))),
      merkleRows: event(8, hasAntiEntropy, () => this.#sendMerkleRows()),
    };
  }

  #drawType(): Request["type"] {
    const { random, config, hasDeletes } = this.#setup;
    if (random.chance(config.readRepair || config.writeBack ? 0.65 : 0.35)) return "Get";
    return hasDeletes && random.chance(0.5) ? "Delete" : "Put";
  }

  request(type: Request["type"], key: string): void {
    const { random, node } = this.#setup;
    this.readDoubtfulKeys();
    // The application numbers its requests from 1 again after a crash.
    const id = this.#contract.replies.operations.size + 1;
    if (type !== "Put") return node.deliver(app, { type, id, key });
    const drawn = drawString(random);
    const isUsed = this.#puts.some((put) => put.key === key && put.value === drawn);
    // Every fourth Put repeats the last value for its key, and must still be a write of its own.
    const repeated = this.#puts.length % 4 === 3 ? this.#puts.findLast((put) => put.key === key) : undefined;
    const value = repeated?.value ?? (isUsed ? vary(`v${10 + this.#puts.length}`) : drawn);
    this.#puts.push({ key, value });
    node.deliver(app, { type, id, key, value });
  }

  /** Runs a few operations on one key, one after another, while other nodes write it and replicas come and go. */
  #runSequence(key: string): void {
    const { random, node, config, keys } = this.#setup;
    const hasFaults = this.#features.faults !== "none";
    let row = this.#cluster.drawNewestRow(key);
    random.list(1, 3, () => {
      if (random.chance(0.75)) this.#cluster.writeToSome(row);
      row = this.#cluster.drawRival(row, false);
      if (hasFaults && random.chance(0.5)) this.#cluster.partition();
      const type = this.#drawType();
      this.request(type, key);
      if (random.chance(0.35))
        this.request(random.pick([type, type, this.#drawType()]), random.pick([key, ...keys]));
      if (random.chance(0.2)) return this.heal();
      if (hasFaults && random.chance(0.15)) node.jumpClock(random.pick([1, -1]) * random.between(100, 5000));
      if (hasFaults && random.chance(0.25)) this.#delayResponses();
      node.runHealthy(config.retryMs * random.int(3) + 2 * slackMs);
      if (hasFaults) this.#endOperation(key);
    });
  }

  /** Lets some peers respond promptly, while the others' messages stay in flight for up to a timeout. */
  #delayResponses(): void {
    const { random, node, config } = this.#setup;
    node.settle();
    this.#exchange();
    node.advance(random.between(1, config.timeoutMs));
  }

  /** Delays one replica's response until near a Get's timeout. All replicas disagree, so that it invites a repair. */
  getWithLateResponse(key: string, when: Features["lateResponse"]): void {
    const { random, node, config, otherReplicas } = this.#setup;
    for (const peer of random.shuffle(otherReplicas))
      this.#cluster.write(peer, this.#cluster.drawNewestRow(key));
    this.request("Get", key);
    node.settle();
    const delayed = node.network.inFlight.splice(-1);
    node.runHealthy(slackMs);
    const isInTime = when === "beforeTimeout";
    node.advance(config.timeoutMs + (isInTime ? -4 * slackMs : config.retryMs));
    for (const envelope of delayed) node.transmit(envelope);
    node.runHealthy(slackMs);
  }

  /** May bring back a replica that an operation is waiting for, or let the operation time out. */
  #endOperation(key: string): void {
    const { random, node, config } = this.#setup;
    if (config.writeBack && random.chance(0.5)) this.#cluster.deliverOldAcks(key);
    if (random.chance(0.3)) {
      this.#cluster.reconnect();
      node.runHealthy(2 * config.retryMs + slackMs);
    } else if (random.chance(0.25)) {
      this.read(key);
      node.runHealthy(config.timeoutMs);
      this.read(key);
    }
  }

  /** Completes a round trip with some of the peers, and leaves the others' messages in flight. */
  #exchange(): void {
    const { random, node } = this.#setup;
    const { inFlight } = node.network;
    for (const peer of random.shuffle(this.#setup.peers)) {
      if (random.chance(0.35)) continue;
      for (const end of ["to", "from"] as const) {
        for (const envelope of inFlight.filter((candidate) => candidate[end] === peer)) {
          inFlight.splice(inFlight.indexOf(envelope), 1);
          node.transmit(envelope);
        }
      }
    }
  }

  /** Stops the network's faults for long enough that every operation must succeed, unless it times out first. */
  heal(): void {
    const { node, config } = this.#setup;
    const ms = 2 * config.retryMs + 3 * slackMs;
    const pending = [...this.#contract.replies.operations.values()].filter(
      ({ reply, deadlineMs }) => !reply && deadlineMs > node.nowMs + ms,
    );
    this.#cluster.heal();
    node.runHealthy(ms, () => pending.every(({ reply, hasCrashed }) => reply || hasCrashed));
    for (const { request, reply, hasCrashed } of pending) {
      if (hasCrashed || reply?.message.outcome === "ok") continue;
      // After a loss, success takes a retry, so it depends on the node's pace.
      const needsRetry = this.#features.faults !== "none";
      if (needsRetry && !node.gradesMinorRules) continue;
      (needsRetry ? failPace : fail)(
        anomalies.stalledOperation.of(request.key),
        `every replica has been reachable for ${ms} ms. Expected ${formatRequest(request)} to succeed, got ${formatReply(reply?.message)}`,
      );
    }
  }

  /** In runs with crashes, sometimes crashes the node during or just after its next disk write. */
  #maybePlanCrash(probability: number): void {
    const { random, node } = this.#setup;
    if (this.#features.faults !== "all" || !random.chance(probability)) return;
    node.plannedCrash = {
      minWrites: 1,
      position: drawCrashPosition(random),
      survivingWrites: random.pick([0, 0, -1]),
    };
  }

  /** Interrupts a write, loses its messages, and writes the key again, so that only the disk can tell the two apart. */
  #crashInWrite(key: string): void {
    const { node } = this.#setup;
    this.#maybePlanCrash(1);
    this.request("Put", key);
    this.heal();
    node.network.inFlight.length = 0;
    this.request("Put", key);
    this.heal();
  }

  write(row: Row): void {
    this.#setup.node.deliver(row.version.node, { type: "ReplicaWrite", ...row });
  }

  /** Asks the node for its row, if it serves reads. */
  read(key: string): void {
    const { node, isReplica, config } = this.#setup;
    if (!isReplica && !(config.sloppy && config.fallbacks.includes(this.#setup.self))) return;
    node.deliver("p", { type: "ReplicaRead", opId: vary(`p${++this.#probeCount}`), key });
  }

  /** Reads the keys whose rows are in doubt, so that a later crash or operation isn't blamed for a missing one. */
  readDoubtfulKeys(): void {
    for (const key of this.#setup.keys) {
      const commitment = this.#contract.store.getCommitment(key);
      if (commitment?.anomaly || commitment?.threats.length) this.read(key);
    }
  }

  #hint(key: string): void {
    const { random, node, config, otherReplicas } = this.#setup;
    const row = this.#cluster.drawRow(key);
    const rival = this.#cluster.drawRival(row, this.#setup.hasDeletes && random.chance(0.4));
    const [hinted, other] = random.shuffle([row, rival]) as [Row, Row];
    this.#maybePlanCrash(0.15);
    random.list(1, 3, (i) => {
      const next = i > 0 && random.chance(0.4) ? other : hinted;
      node.deliver(next.version.node, { type: "Hint", ...next, intendedReplica: random.pick(otherReplicas) });
    });
    if (this.#setup.isReplica && random.chance(0.5)) this.write(other);
    if (!random.chance(0.5)) return;
    node.advance(slackMs);
    this.read(key);
    this.acknowledge(random.pick([other, other, hinted]));
    node.advance(config.handoffMs + 2 * slackMs);
    this.read(key);
  }

  /** Has a replica acknowledge a row, as it would if the node had written it in another role. */
  acknowledge(row: Row, replica = this.#setup.random.pick(this.#setup.otherReplicas)): void {
    const { node } = this.#setup;
    this.#cluster.write(replica, row);
    node.deliver(replica, { type: "ReplicaWriteAck", key: row.key, version: row.version });
  }

  #sendMerkleRows(): void {
    const { random, node, keys, otherReplicas } = this.#setup;
    const from = random.pick(otherReplicas);
    const rows = keys
      .filter(() => random.chance(0.7))
      .map((key) => this.#cluster.drawRow(key, this.#setup.hasDeletes && random.chance(0.6)));
    for (const row of rows) this.#cluster.write(from, row);
    node.deliver(from, { type: "MerkleRows", paths: [], rows });
    const tombstone = rows.find(({ value }) => value === null);
    if (!tombstone || !this.#setup.isPurging || !random.chance(0.8)) return;
    node.advance(slackMs);
    this.purgeEverywhere(tombstone);
  }

  /** Plays another coordinator, whose Delete reaches every replica. */
  #deleteEverywhere(key: string): void {
    const row = this.#cluster.drawRow(key, true);
    this.#maybePlanCrash(0.6);
    this.write(row);
    this.#setup.node.settle();
    if (row.value === null) this.purgeEverywhere(row);
  }

  purgeEverywhere(tombstone: Row): void {
    const { random, node, otherReplicas } = this.#setup;
    const { key, version } = tombstone;
    const isStored = () => !isOlder(this.#contract.store.getCommitment(key)?.row.version, version);
    this.write(tombstone);
    node.settle();
    if (!isStored()) return;
    for (const peer of otherReplicas) this.#cluster.write(peer, tombstone);
    node.note(version.node, `has acks for ${formatEntry(tombstone)} from every replica`);
    node.deliver(version.node, { type: "PurgeTombstone", key, version });
    if (random.chance(0.25)) this.write(this.#cluster.drawRival(tombstone, random.chance(0.7)));
    if (random.chance(0.6)) this.#endGracePeriod(key);
  }

  /** Reads a key just before and just after a grace period ends, and often writes it afterward. */
  #endGracePeriod(key: string): void {
    const { random, node } = this.#setup;
    const endTimes = this.#contract.store.listGraceEnds(key);
    if (endTimes.length === 0) return;
    if (this.#features.faults === "all" && random.chance(0.25)) {
      node.settle();
      node.jumpClock(random.pick([1, 1, -1]) * random.between(100, 5000));
      if (random.chance(0.6)) node.crash();
    }
    node.advance(Math.max(0, random.pick(endTimes) - node.nowMs - random.size(1, slackMs)));
    this.read(key);
    this.#maybePlanCrash(0.5);
    node.advance(3 * slackMs + (this.#setup.gradesPurges ? this.#setup.purgeDelayMs : 0));
    this.read(key);
    if (this.#features.role !== "coordinator" || !random.chance(0.85)) return;
    this.request("Put", key);
    this.heal();
  }
}

import type { Invariant, NodeId, SimEvent, Simulation, Violation } from "#lib/sim";
import type { FailoverDone } from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { type OrderEntry, readOrders, type ServerMessage, servers } from "./server.ts";

interface CheckerOptions {
  readonly syncFollowers: number;
  readonly allowLoss: boolean;
}

interface Accepted {
  readonly order: number;
  readonly epoch: number;
}

/** Checks invariants 10 to 13 by tracking each epoch's leader and inspecting the reference servers' disks. */
export class FailoverChecker {
  readonly #options: CheckerOptions;
  readonly #leaders = new Map<number, NodeId>([[1, "n1"]]);
  readonly #accepted: Accepted[] = [];
  #sim: Simulation | undefined;
  /** The acknowledged orders that each epoch's leader lacked when it was promoted. */
  readonly #lost = new Map<number, readonly number[]>();
  /**
   * The lost orders that an operator has been warned of. Any other loss counts against the next report, whichever
   * manager sends it, so a scenario with several managers must not combine `allowLoss` with synchronous replication.
   */
  readonly #excused = new Set<number>();

  constructor(options: CheckerOptions) {
    this.#options = options;
  }

  get invariants(): Invariant[] {
    return [{ anomaly: anomalies.splitBrain, onEvent: (event, sim) => this.#onEvent(event, sim) }];
  }

  /** Returns true if every server has the latest leader's log, and otherwise describes one that doesn't. */
  checkConverged(): true | Violation {
    const sim = this.#sim;
    if (!sim) return "nothing has happened yet.";
    const epoch = Math.max(...this.#leaders.keys());
    const leader = this.#leaders.get(epoch)!;
    const readLog = (id: NodeId) => sim.disk(id).entries as unknown as readonly OrderEntry[];
    const expected = readLog(leader);
    for (const id of servers) {
      const log = readLog(id);
      const i = Math.max(log.length, expected.length) - 1;
      if (log.length === expected.length && log.every((entry, n) => entry.epoch === expected[n]?.epoch))
        continue;
      return {
        text:
          `${id} hasn't converged on ${leader}, which leads epoch ${epoch}: ${leader} has ` +
          `${expected.length} entries and ${id} has ${log.length}, and they differ at LSN ${i + 1}.`,
        about: [id, leader],
      };
    }
    return true;
  }

  #onEvent(event: SimEvent, sim: Simulation): Violation | undefined {
    this.#sim = sim;
    if (event.inApp) return undefined;
    for (const effect of event.effects) {
      if (effect.effect !== "send") continue;
      const message = effect.message as ServerMessage;
      if (message.type === "Accepted") this.#accepted.push({ order: message.id, epoch: message.epoch });
      const violation =
        message.type === "Promoted"
          ? this.#onPromoted(event.node, message.epoch, sim)
          : message.type === "FailoverDone"
            ? this.#onFailoverDone(event.node, message)
            : undefined;
      if (violation) return violation;
    }
    return undefined;
  }

  #onPromoted(node: NodeId, epoch: number, sim: Simulation): Violation | undefined {
    const other = this.#leaders.get(epoch);
    if (other === node) return undefined;
    if (other !== undefined)
      return {
        anomaly: anomalies.splitBrain.citing({ sender: other, type: "Promoted", epoch }).of(other, node),
        text: `${other} and ${node} both lead epoch ${epoch}.`,
      };
    this.#leaders.set(epoch, node);
    // A delayed Promote can start an epoch that is already over, whose leader needn't have newer writes.
    const present = readOrders(sim, node);
    const isLost = (accepted: Accepted) => accepted.epoch < epoch && !present.has(accepted.order);
    this.#lost.set(
      epoch,
      this.#accepted.filter(isLost).map(({ order }) => order),
    );
    return undefined;
  }

  #onFailoverDone(node: NodeId, { epoch, leader, possibleLoss }: FailoverDone): Violation | undefined {
    if (this.#leaders.get(epoch) !== leader) {
      const actual = this.#leaders.get(epoch) ?? "no server";
      return {
        anomaly: anomalies.falseLeader.citing({ type: "Promoted", epoch }).of(node, leader),
        text: `${node} reported that ${leader} leads epoch ${epoch}, but ${actual} does.`,
      };
    }
    const lost = (this.#lost.get(epoch) ?? []).filter((order) => !this.#excused.has(order));
    if (possibleLoss) for (const order of lost) this.#excused.add(order);
    if (lost.length > 0 && !possibleLoss) {
      const proof = [{ id: lost[0] }, { type: "Accepted", id: lost[0] }, { type: "Promoted", epoch }];
      const sample = `${lost.slice(0, 3).join(", ")}${lost.length > 3 ? ", …" : ""}`;
      const text =
        `${node} reported that ${leader} leads epoch ${epoch} with no loss, but ${leader} lacks ` +
        `${lost.length === 1 ? "an acknowledged order" : `${lost.length} acknowledged orders`}: ${sample}.`;
      return { text, anomaly: anomalies.lostWrites.citing(...proof).of(leader, ...lost.slice(0, 3)) };
    }
    const { syncFollowers, allowLoss } = this.#options;
    if (syncFollowers === 0 && !possibleLoss) {
      const text = `${node} reported no loss, but syncFollowers is 0, so the old leader may have acknowledged orders that no follower has.`;
      return { text, anomaly: anomalies.silentLoss.of(node) };
    }
    if (!possibleLoss || syncFollowers === 0 || allowLoss) return undefined;
    return {
      text: `${node} reported a possible loss, although replication is synchronous and allowLoss is false.`,
      anomaly: anomalies.falseAlarm.of(node),
    };
  }
}

import { app, type NodeId } from "#lib/sim";
import type { Exercise, FailoverConfig, FailoverMessage, Log } from "#protocol/03-leader-follower";
import { AssertionFailure, assertThat, RestartableHarness } from "../../../testkit/index.ts";

export type FailoverClass = Exercise["Failover"];
export type Sent = readonly { readonly to: NodeId; readonly message: FailoverMessage }[];

export const times = { patienceMs: 1_000, retryMs: 100 };
/** Names that begin alike, and one that every object knows. */
export const servers = ["n1", "n11", "constructor", "n4", "n5"];

/** A log whose entries are all of epoch 1, unless told. */
export const upTo = (end: number, epoch = 1): Log => [{ epoch, end }];

/** A failover alone; the test plays its operator, the arbiter and all servers. */
export class FailoverHarness extends RestartableHarness<FailoverMessage> {
  readonly servers: readonly NodeId[];

  constructor(Failover: FailoverClass, config: Partial<FailoverConfig> = {}) {
    const members = config.servers ?? servers.slice(0, 3);
    const fullConfig = { arbiter: "a", servers: members, waitFor: 1, allowLoss: false, ...times, ...config };
    super(() => new Failover(fullConfig), { self: "m", peers: ["a", ...servers] });
    this.servers = members;
  }

  replace(): Sent {
    return this.node.receive(app, { type: "Replace" });
  }

  grant(epoch: number): Sent {
    return this.node.receive("a", { type: "Grant", epoch });
  }

  fenced(server: NodeId, epoch: number, log: Log): Sent {
    return this.node.receive(server, { type: "Fenced", epoch, log });
  }

  says(server: NodeId, type: "Promoted" | "Following" | "Outdated", epoch: number): Sent {
    return this.node.receive(server, { type, epoch });
  }

  /** The operator asks, and the arbiter grants. */
  begin(epoch: number): Sent {
    const sent = this.replace();
    assertThat(
      sent.some(({ to, message }) => to === "a" && message.type === "Claim"),
      "The operator asks for a new leader, and m sends no Claim to the arbiter",
    );
    return this.grant(epoch);
  }

  /** All the way to the operator's answer. Gives what was sent with it. */
  lead(leader: NodeId, epoch: number): Sent {
    this.begin(epoch);
    for (const id of this.servers) this.fenced(id, epoch, upTo(id === leader ? 9 : 5));
    const sent = this.says(leader, "Promoted", epoch);
    if (repliesIn(sent).length > 0) return sent;
    throw new AssertionFailure(
      `All servers are fenced in epoch ${epoch}, and ${leader}, the furthest, has said Promoted. m does not tell its operator`,
    );
  }
}

/** Who gets such a message, of an epoch if one is given: each once, in the order of the names. */
export function whoGets(sent: Sent, type: FailoverMessage["type"], epoch?: number): NodeId[] {
  const isIt = (message: FailoverMessage) =>
    message.type === type && (epoch === undefined || ("epoch" in message && message.epoch === epoch));
  return [...new Set(sent.flatMap(({ to, message }) => (isIt(message) ? [to] : [])))].sort();
}

/** "n2 leads epoch 3, and writes may be lost" */
export function repliesIn(sent: Sent): string[] {
  return sent.flatMap(({ to, message }) => {
    if (to !== app || message.type !== "Replaced") return [];
    const { leader, epoch, mayLose } = message;
    return [`${leader} leads epoch ${epoch}, and ${mayLose ? "writes may be lost" : "nothing is lost"}`];
  });
}

/* The workloads whose costs a passing part shows. */
import type { Cluster, CostWorkload } from "#lib/nemesis";
import { app, type Context, type Invariant, type Node, type NodeId } from "#lib/sim";
import type { Exercise } from "#protocol/10-two-phase-commit";
import { initialBalance, timeouts } from "./bank.ts";
import { checkCommitClaims } from "./claims.ts";
import { DecisionMonitor } from "./decision-monitor.ts";
import type { Message } from "./invariants.ts";

/** A transfer reuses an account only long after its last one has finished, so none meets a lock. */
const accountCount = 200;

const createCoordinator = ({ Coordinator }: Exercise) => new Coordinator(timeouts);

function createParticipant(prefix: string) {
  const names = Array.from({ length: accountCount }, (_, i) => `${prefix}${i}`);
  const accounts = Object.fromEntries(names.map((name) => [name, initialBalance]));
  return ({ Participant }: Exercise) =>
    new Participant({ accounts, retryMs: timeouts.retryMs, cooperativeTermination: false });
}

/** A coordinator for one participant. It keeps nothing, so that every sync is the participant's. */
const forgetfulCoordinator: Node<Message> = {
  onMessage(ctx: Context<Message>, _from: NodeId, message: Message) {
    if (message.type === "Submit") {
      const work = message.work.p1 as never;
      ctx.send("p1", { type: "Prepare", id: message.requestId, work, participants: ["p1"] });
    }
    if (message.type !== "Vote") return;
    const { id, yes } = message;
    if (yes) ctx.send("p1", { type: "Commit", id });
    ctx.send(app, {
      type: "SubmitResult",
      requestId: id,
      id,
      outcome: yes ? "commit" : "abort",
      results: null,
    });
  },
};

/** A participant that keeps nothing, so that every sync is the coordinator's. */
const forgetfulParticipant: Node<Message> = {
  onMessage(ctx: Context<Message>, from: NodeId, message: Message) {
    if (message.type === "Prepare") ctx.send(from, { type: "Vote", id: message.id, yes: true, result: [] });
    if (message.type === "Commit") ctx.send("c", { type: "Ack", id: message.id });
  },
};

function createWorkload(
  operation: string,
  nodes: Cluster<Exercise>["nodes"],
  createInvariants = (): Invariant[] => [],
): CostWorkload<Exercise, Message> {
  return {
    operation,
    server: "c",
    createCluster: () => ({ nodes, invariants: createInvariants() }),
    createRequest({ id }) {
      const requestId = `t${id}`;
      const add = (prefix: string, amount: number) => [
        { op: "add", account: `${prefix}${id % accountCount}`, amount, ref: requestId },
      ];
      return { type: "Submit", requestId, work: { p1: add("a", -1), p2: add("b", 1) } };
    },
    readReply(reply, { id }) {
      if (reply.type !== "SubmitResult" || reply.requestId !== `t${id}`) return undefined;
      return reply.outcome === "commit" ? "ok" : "fail";
    },
  };
}

export const workloads = {
  participate: {
    ...createWorkload("commit at one participant", {
      c: () => forgetfulCoordinator,
      p1: createParticipant("a"),
    }),
    note: "This coordinator doesn't sync.",
  },
  coordinate: {
    ...createWorkload("commit at two participants", {
      c: createCoordinator,
      p1: () => forgetfulParticipant,
      p2: () => forgetfulParticipant,
    }),
    note: "These participants don't sync.",
  },
  transfer: {
    ...createWorkload(
      "transfer between two participants",
      {
        c: createCoordinator,
        p1: createParticipant("a"),
        p2: createParticipant("b"),
      },
      () => [checkCommitClaims(["c", "p1", "p2"]), new DecisionMonitor()],
    ),
    busy: { perSecond: 200, measure: "syncs" },
    requiredParts: ["10.2", "10.3"],
    targets: [
      {
        heading: "Target 1: 400 transfers a second",
        file: "participant.ts",
        limits: { "capacity.perSecond": 400 },
      },
      {
        heading: "Target 2: Fast when busy and when quiet",
        file: "coordinator.ts",
        limits: { "capacity.perSecond": 700, "alone.latencyMs": 7.5 },
      },
      { heading: "Target 3: Fewer syncs", file: "participant.ts", limits: { "busy.syncs": 3.2 } },
    ],
  },
} satisfies { [key: string]: CostWorkload<Exercise, Message> };

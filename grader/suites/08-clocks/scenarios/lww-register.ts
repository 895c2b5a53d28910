import type { Cluster } from "#lib/nemesis";
import type { Application, Context, Node, NodeId } from "#lib/sim";
import type { Exercise, Hlc } from "#protocol/08-clocks";
import { anomalies } from "../rules.ts";
import { epochMs } from "./timestamp-checks.ts";

/** The messages of a last-write-wins register with two replicas. */
export type RegisterMessage =
  | { readonly type: "Write"; readonly value: string; readonly known: string | null }
  | { readonly type: "Written"; readonly ts: string }
  | { readonly type: "Read" }
  | { readonly type: "Value"; readonly value: string | null; readonly ts: string | null }
  | { readonly type: "Gossip"; readonly value: string; readonly ts: string }
  | { readonly type: "Call" };

interface StoredValue {
  readonly value: string;
  readonly ts: string;
}

/** Assigns a write's timestamp. `known` is the highest timestamp that the client has observed. */
export type TimestampSource = (ctx: Context<RegisterMessage>, known: string | null) => string;

/** Uses the wall clock alone, zero-padded so that timestamps compare correctly as strings. */
export const byWallClock: TimestampSource = (ctx) => String(ctx.now).padStart(4, "0");

/** Uses the submission's hybrid logical clock. */
export function byHlc(hlc: Hlc): TimestampSource {
  return (ctx, known) => {
    const wallMs = epochMs + ctx.now;
    return (known === null ? hlc.now(wallMs) : hlc.receive(wallMs, known)) ?? "refused";
  };
}

export class LwwReplica implements Node<RegisterMessage> {
  readonly #peer: NodeId;
  readonly #nextTs: TimestampSource;

  constructor(peer: NodeId, ts: TimestampSource) {
    this.#peer = peer;
    this.#nextTs = ts;
  }

  onMessage(ctx: Context<RegisterMessage>, from: NodeId, message: RegisterMessage): void {
    if (message.type === "Write") {
      const ts = this.#nextTs(ctx, message.known);
      this.#storeIfNewer(ctx, { value: message.value, ts });
      ctx.send(from, { type: "Written", ts });
      ctx.send(this.#peer, { type: "Gossip", value: message.value, ts });
    }
    if (message.type === "Gossip") this.#storeIfNewer(ctx, { value: message.value, ts: message.ts });
    if (message.type !== "Read") return;
    const stored = ctx.disk.get<StoredValue>("x");
    ctx.send(from, { type: "Value", value: stored?.value ?? null, ts: stored?.ts ?? null });
  }

  #storeIfNewer(ctx: Context<RegisterMessage>, { value, ts }: StoredValue): void {
    const old = ctx.disk.get<StoredValue>("x");
    if (old === undefined || old.ts < ts) {
      ctx.disk.set("x", { value, ts });
      ctx.disk.sync();
    }
  }
}

/** One operation of a script. Each starts when the previous one has completed. */
export interface Step {
  readonly client: NodeId;
  readonly server: NodeId;
  /** The value to write. If omitted, the step is a read. */
  readonly value?: string;
}

/**
 * Runs a script against two replicas, with n1's clock 100 ms ahead. Clients hand over to each other with a
 * Call, which the replicas never see.
 */
export function createRegisterScript(
  steps: readonly Step[],
  make: (work: Exercise) => TimestampSource,
): Cluster<Exercise> {
  const replies: string[] = [];
  const clients = ["c1", "c2"].map((id) => [id, new ScriptedClient(id, steps, replies)] as const);
  return {
    nodes: {
      n1: (work) => new LwwReplica("n2", make(work)) as never,
      n2: (work) => new LwwReplica("n1", make(work)) as never,
    },
    applications: Object.fromEntries(clients) as never,
    eventually: [
      {
        anomaly: anomalies.noReply,
        check: () => replies.length === steps.length || "an operation got no reply.",
      },
      {
        anomaly: anomalies.timestampInversion.of("x"),
        check: () => {
          const last = steps.findLast(({ value }) => value !== undefined)?.value;
          const read = replies.at(-1);
          return (
            read === last ||
            `c2 read c1's value and then overwrote it. On the next read, expected ${last}, got ${read}.`
          );
        },
      },
    ],
    script(sim, event) {
      if (event.index !== 0) return;
      sim.clock("n1").jump(0, 100);
      sim.note("n1", "n1's clock is 100 ms ahead of n2's");
    },
    completed: () => replies.length,
  };
}

class ScriptedClient implements Application<RegisterMessage> {
  readonly #id: NodeId;
  readonly #steps: readonly Step[];
  readonly #replies: string[];
  /** The highest timestamp that this client has observed. */
  #known: string | null = null;

  constructor(id: NodeId, steps: readonly Step[], replies: string[]) {
    this.#id = id;
    this.#steps = steps;
    this.#replies = replies;
  }

  onStart(ctx: Context<RegisterMessage>): void {
    if (this.#steps[0]?.client === this.#id) this.#next(ctx);
  }

  onMessage(ctx: Context<RegisterMessage>, _from: NodeId, message: RegisterMessage): void {
    if (message.type === "Call") this.#next(ctx);
    if (message.type !== "Written" && message.type !== "Value") return;
    this.#replies.push(message.type === "Value" ? String(message.value) : "written");
    if (message.ts !== null && (this.#known === null || this.#known < message.ts)) this.#known = message.ts;
    this.#next(ctx);
  }

  #next(ctx: Context<RegisterMessage>): void {
    const step = this.#steps[this.#replies.length];
    if (!step) return;
    const { client, server, value } = step;
    if (client !== this.#id) ctx.send(client, { type: "Call" });
    else if (value === undefined) ctx.send(server, { type: "Read" });
    else ctx.send(server, { type: "Write", value, known: this.#known });
  }
}

import type { NodeHarness, NodeId } from "#lib/sim";
import type { Add, Counted, Exercise, Request, ServerMessage } from "#protocol/01-first-node";
import { RestartableHarness } from "../../../testkit/index.ts";
import { momentOf } from "./crash-point-text.ts";
import { clientNames } from "./names.ts";

/* A server on a harness, and short words for what a test says to it and hears from it. */

/** What a crash may leave of the writes that were not synced: none, all, or some that are not the first ones. */
export const remains: readonly Survivors[] = ["none", "all", 0b10, 0b100, 0b110];

/** What a crash may leave, as NodeHarness takes it. */
type Survivors = NonNullable<Parameters<NodeHarness<ServerMessage>["crash"]>[0]>;

export type Make = () => InstanceType<Exercise["Server"]>;

/** Clients enough for a server to forget some of them, if it keeps only so many. */
export const manyClients = Array.from({ length: 150 }, (_, i) => `guest-${i + 1}`);

/** A server alone, with its clients. */
export class ServerHarness extends RestartableHarness<ServerMessage> {
  #readCount = 0;

  constructor(make: Make) {
    const peers = ["c2", "c3", "observer", ...clientNames, ...manyClients];
    super(make, { self: "s1", peers });
  }

  add(from: NodeId, request: number, counter: string, amount: number, oldest = request) {
    return this.node.receive(from, addOf(request, counter, amount, oldest));
  }

  read(from: NodeId, request: number, counter: string) {
    return this.node.receive(from, { type: "Read", request, oldest: request, counter });
  }

  /** The value of a counter, as a client learns it that has no other part in the test. */
  readValue(counter: string): unknown {
    const [sent] = this.read("observer", ++this.#readCount, counter);
    return sent?.message.type === "Counted" ? sent.message.value : undefined;
  }

  addAndCrash(from: NodeId, add: Request, effectCount: number, survive: Survivors) {
    const sent = this.node.receiveAndCrash(from, add, effectCount, survive);
    const isWhole = this.node.effects.length < effectCount;
    this.restart();
    return { sent, isWhole, when: momentOf(effectCount, isWhole) };
  }
}

export function addOf(request: number, counter: string, amount: number, oldest = request): Request {
  return { type: "Add", request, oldest, counter, amount };
}

/** What a server sent, as text: `Counted 7 to c1 (request 3)`. */
export function told(sent: readonly { to: NodeId; message: unknown }[]): string {
  if (sent.length === 0) return "nothing";
  const lines = sent.map(({ to, message }) => {
    const { type, request, value, amount } = message as Partial<Omit<Counted, "type"> & Omit<Add, "type">> & {
      type?: string;
    };
    const number = value ?? amount;
    // What is no message of the protocol at all is told as it is.
    if (typeof type !== "string") return `${JSON.stringify(message)} to ${to}`;
    return `${type}${number === undefined ? "" : ` ${JSON.stringify(number)}`} to ${to}${request === undefined ? "" : ` (request ${request})`}`;
  });
  return lines.join(", ");
}
